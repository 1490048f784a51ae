// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <initializer_list>
#include <random>
#include <string>
#include <string_view>
#include <vector>

namespace bulwark::kv {

/// Makes up what one client says: all commands on keys that Redis 7.0 has too, alone, in transactions and in
/// scripts, and sometimes wrong. No reply depends on the moment, on chance, or on a documented difference.
class random_talker {
 public:
  using command = std::vector<std::string>;

  explicit random_talker(unsigned seed) : random_{seed} {}

  /// At least so many; no transaction is left open.
  std::vector<command> commands(std::size_t count);
  /// For behind the cursor of SCAN.
  command scan_options();

 private:
  bool one_in(unsigned times) { return random_() % times == 0; }
  std::string any_of(std::initializer_list<std::string_view> these);
  std::string pattern();
  std::string in_place_of(std::string_view word);
  command filled(std::string_view form);

  command on_strings();
  command on_keys();
  command script();
  void add_step();
  void add_moment();
  void add_transaction();

  std::mt19937 random_;
  std::vector<command> said_;
  bool is_inside_ = false;  ///< of a transaction or script
};

}  // namespace bulwark::kv
