// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <initializer_list>
#include <random>
#include <string>
#include <string_view>
#include <vector>

namespace bulwark::kv {

/// Generates the commands of one client: all key commands that Redis 7.0 also has, alone, in transactions and
/// in scripts, and sometimes malformed. No reply depends on time, randomness or a documented difference.
class random_talker {
 public:
  using command = std::vector<std::string>;

  explicit random_talker(unsigned seed) : random_{seed} {}

  /// Returns at least `count` commands, which leave no transaction open.
  std::vector<command> commands(std::size_t count);
  /// Returns the arguments that follow the cursor of SCAN.
  command scan_options();

 private:
  bool one_in(unsigned times) { return random_() % times == 0; }
  std::string any_of(std::initializer_list<std::string_view> choices);
  std::string pattern();
  std::string in_place_of(std::string_view word);
  command filled(std::string_view line_template);

  command on_strings();
  command on_keys();
  command script();
  void add_step();
  void add_expiry();
  void add_transaction();

  std::mt19937 random_;
  std::vector<command> commands_;
  bool is_nested_ = false;  ///< True inside a transaction or script.
};

}  // namespace bulwark::kv
