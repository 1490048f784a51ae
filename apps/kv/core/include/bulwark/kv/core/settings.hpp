// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/kv/core/commands.hpp"

namespace bulwark::kv {

inline constexpr std::string_view default_user = "default";

/// Why a command is not permitted.
struct denial {
  enum class cause : std::uint8_t { command, key, channel, password };
  cause of = cause::command;
  std::string object{};  ///< the command, the key or the channel

  /// The error for the client.
  [[nodiscard]] std::string text() const;
};

/// What somebody may do, by the rules of Redis' ACL.
struct user {
  struct key_rule {
    std::string pattern;
    bool reads = true;
    bool writes = true;
  };
  static constexpr std::size_t rules_max = 1024;
  static constexpr std::size_t rule_bytes_max = 1024;

  bool is_on = false;
  bool takes_any_password = false;
  std::vector<std::string> passwords{};  ///< SHA-256, in hexadecimal digits
  /// Like "+@all", "-flushall", "+config|get": the last one that fits counts; if none does, it may not.
  std::vector<std::string> commands{};
  std::vector<key_rule> keys{};
  std::vector<std::string> channels{};
  std::uint64_t since = 0;  ///< the revision of the settings that made it: a later one of its name is another

  /// Of ACL SETUSER, with passwords as `#HASH` and `!HASH` only. What is wrong with it; empty if nothing.
  [[nodiscard]] std::string take_rule(std::string_view rule);
  /// Those that make a new user this one.
  [[nodiscard]] std::vector<std::string> rules() const;
  [[nodiscard]] std::vector<std::string> command_rules() const;
  [[nodiscard]] std::vector<std::string> key_rules() const;

  [[nodiscard]] bool takes(std::string_view password_hash) const;
  /// A pattern must be one of its own, letter for letter.
  [[nodiscard]] bool has_channel(std::string_view name, bool is_pattern) const;
  /// `arguments`: those behind the name. @pre the arity fits
  [[nodiscard]] std::optional<denial> objection_to(const command_spec& spec, arguments_view arguments,
                                                   store_rules rules = store_rules::third) const;
};

/// Returns whether this rule of ACL SETUSER names a command that the second rules do not know.
[[nodiscard]] bool needs_third_rules(std::string_view rule);

/// Which keys go when memory is used up. The numbers are saved.
enum class eviction : std::uint8_t {
  none,
  any_lru,
  any_lfu,
  any_random,
  ending_lru,
  ending_lfu,
  ending_random,
  ending_first
};

/// As `maxmemory-policy` has it.
[[nodiscard]] std::string_view name_of(eviction policy);
[[nodiscard]] std::optional<eviction> eviction_named(std::string_view name);

/// What CONFIG SET and ACL change: a part of the replicated state.
struct store_settings {
  static constexpr std::size_t users_max = 256;

  std::uint64_t revision = 0;  ///< 0: the store is not extended, see batch_header
  std::uint64_t memory_bytes_max = 0;
  eviction policy = eviction::none;
  std::uint32_t denials_shown = 128;    ///< by ACL LOG
  std::uint32_t slow_script_ms = 5000;  ///< a script that takes longer is logged; 0: none is
  std::map<std::string, user, std::less<>> users{
      {std::string{default_user}, {true, true, {}, {"+@all"}, {{"*"}}, {"*"}}}};

  /// Whom a connection acts as that has logged in by this name, or, with an empty one, not at all. Null: it
  /// may not.
  [[nodiscard]] const user* acting_as(std::string_view name) const;

  /// 0: none. `otherwise`: that of the batch.
  [[nodiscard]] std::uint64_t memory_bound(std::uint64_t otherwise) const {
    return memory_bytes_max != 0 ? memory_bytes_max : otherwise;
  }

  /// With `only`: of the users just that one, and the default.
  void save(std::string& out, std::optional<std::string_view> only = {}) const;
  [[nodiscard]] static std::optional<store_settings> read(wire_reader& in);
};

}  // namespace bulwark::kv
