// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/kv/core/script_engine.hpp"

namespace bulwark::kv {

/// Holds scripts by digest, and function libraries. It is part of the replicated state, and not thread-safe.
class script_cache {
 public:
  /// This limit applies to scripts and to libraries separately. Beyond it, the oldest scripts are evicted and
  /// new libraries are rejected.
  static constexpr std::size_t bytes_max = 16u << 20;

  struct library {
    std::string code;
    std::vector<function_entry> functions;
  };
  using libraries_by_name = std::map<std::string, library, std::less<>>;

  /// Returns null if the script is unknown. The pointer is valid until the next change.
  [[nodiscard]] const std::string* script(std::string_view digest) const;
  void add_script(const std::string& digest, std::string_view code);
  void forget_scripts();
  [[nodiscard]] std::size_t scripts() const { return scripts_.size(); }

  [[nodiscard]] const libraries_by_name& libraries() const { return libraries_; }
  /// Returns the library and the function, or two null pointers if the function is unknown.
  [[nodiscard]] std::pair<const libraries_by_name::value_type*, const function_entry*> function(
      std::string_view name) const;
  /// Adds or replaces a library. Returns false if that would exceed bytes_max.
  [[nodiscard]] bool put_library(const std::string& name, library added);
  bool forget_library(std::string_view name);
  void forget_libraries() { libraries_.clear(); }

  void save(std::string& out) const;
  /// @pre The cache is empty.
  [[nodiscard]] bool read(wire_reader& in);

 private:
  std::map<std::string, std::string, std::less<>> scripts_;
  std::deque<std::string> in_order_;  ///< The digests, oldest first.
  std::size_t script_bytes_ = 0;
  libraries_by_name libraries_;
};
using script_shelf = script_cache;  ///< Release 0.2.0 used this name.

}  // namespace bulwark::kv
