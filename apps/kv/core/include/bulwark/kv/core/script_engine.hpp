// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/kv/core/commands.hpp"
#include "bulwark/kv/core/reply.hpp"

namespace bulwark::kv {

/// A script earns credits by working on data, and each credit raises its limits by these amounts. They affect
/// the results of log entries, so they must not change.
namespace script_credit {
inline constexpr std::int64_t steps = 1000;
inline constexpr std::int64_t work_units = 10'000;
inline constexpr std::size_t memory_bytes = 300;
inline constexpr std::size_t count_max = 1'500'000;
}  // namespace script_credit

/// The limit of the engine that a script has reached.
enum class script_limit : std::uint8_t { none, steps, memory, reply, nesting };

/// The interface through which a script uses the store.
class script_host {
 public:
  virtual ~script_host() = default;

  /// Runs the command whose name is the first word, and writes exactly one reply. Returns the number of keys
  /// that it traversed.
  virtual std::size_t call(arguments_view words, reply_builder& reply) = 0;
  /// Returns whether the user may run the command, or nullopt if the words are not a valid command.
  [[nodiscard]] virtual std::optional<bool> permits(arguments_view words) const = 0;
  /// Selects the shape of the replies to later calls. At first, it is that of RESP2.
  virtual void set_protocol(protocol /*spoken*/) {}
  /// Returns the credits that the last call() has earned; see script_credit.
  [[nodiscard]] virtual std::size_t take_credits() { return 0; }
  /// Returns whether the script must fail after the last call(), even if it catches errors.
  [[nodiscard]] virtual bool must_stop() const { return false; }
  /// Is called if the script raises or returns an error. Returns the error for the client.
  [[nodiscard]] virtual std::string handle_failure(std::string error, script_limit /*reached*/) {
    return error;
  }
};

struct script_run {
  std::string_view code;
  std::string_view name;     ///< The digest of the code, or the name of the function.
  bool is_function = false;  ///< The code is a library that registers the function.
  arguments_view keys{};
  arguments_view arguments{};
  std::uint64_t seed = 0;
  protocol spoken = protocol::resp2;
  std::size_t reply_bytes_max = 0;
  std::uint32_t slow_ms = 0;  ///< A run that takes longer is logged; 0 disables that.
};

struct function_entry {
  std::string name{};
  bool only_reads = false;
  bool runs_without_memory = false;

  /// Applies a flag. Returns false if Redis has no such flag.
  bool take_flag(std::string_view flag) {
    only_reads |= flag == "no-writes";
    runs_without_memory |= flag == "allow-oom";
    return flag == "no-writes" || flag == "allow-oom" || flag == "allow-stale" || flag == "no-cluster" ||
           flag == "allow-cross-slot-keys";
  }
};

/// Runs scripts for one state machine, in its thread. It must be deterministic: what a script does, and where
/// it reaches a limit, depends only on the script_run and the host's replies.
class script_engine {
 public:
  virtual ~script_engine() = default;

  /// The calls that follow are limited by these rules. At first, the second rules apply.
  virtual void set_rules(store_rules /*rules*/) {}

  /// Returns the SHA-1 of the code in hexadecimal.
  [[nodiscard]] virtual std::string digest(std::string_view code) = 0;
  /// Returns the error for the client, or an empty string if the script compiles.
  [[nodiscard]] virtual std::string fault_of(std::string_view code) = 0;
  /// Stores the functions of a library in `found`. Returns an error as fault_of() does.
  [[nodiscard]] virtual std::string functions_of(std::string_view code,
                                                 std::vector<function_entry>& found) = 0;
  /// Writes exactly one reply.
  virtual void run(const script_run& invocation, script_host& host, reply_builder& reply) = 0;
};

}  // namespace bulwark::kv
