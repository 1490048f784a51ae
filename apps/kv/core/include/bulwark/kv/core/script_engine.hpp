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

/// What a script may ask of the store.
class script_host {
 public:
  virtual ~script_host() = default;

  /// Runs a command, its name first, and writes exactly one reply. Returns how many keys it has gone through.
  virtual std::size_t call(arguments_view words, reply_builder& reply) = 0;
  /// Whether the user may run it; none if it is no command.
  [[nodiscard]] virtual std::optional<bool> permits(arguments_view words) const = 0;
};

struct script_run {
  std::string_view code;
  std::string_view name;     ///< the digest of the code, or the function
  bool is_function = false;  ///< the code is that of a library, which registers it
  arguments_view keys{};
  arguments_view arguments{};
  std::uint64_t seed = 0;
  protocol spoken = protocol::resp2;
  std::size_t reply_bytes_max = 0;
  std::uint32_t slow_ms = 0;  ///< if it takes longer, that is logged; 0: never
};

struct function_entry {
  std::string name{};
  bool only_reads = false;
  bool runs_without_memory = false;

  /// False if Redis has no such flag.
  bool take_flag(std::string_view flag) {
    only_reads |= flag == "no-writes";
    runs_without_memory |= flag == "allow-oom";
    return flag == "no-writes" || flag == "allow-oom" || flag == "allow-stale" || flag == "no-cluster" ||
           flag == "allow-cross-slot-keys";
  }
};

/// Runs scripts for one machine, in its thread. Deterministic: what a script does, and where it meets a
/// limit, depends on the run and the host's replies alone.
class script_engine {
 public:
  virtual ~script_engine() = default;

  /// The calls that follow are limited by these rules. At first, the second rules apply.
  virtual void set_rules(store_rules /*rules*/) {}

  /// SHA-1, in hexadecimal digits.
  [[nodiscard]] virtual std::string digest(std::string_view code) = 0;
  /// The error for the client; empty if it can be run.
  [[nodiscard]] virtual std::string fault_of(std::string_view code) = 0;
  /// The same for a library.
  [[nodiscard]] virtual std::string functions_of(std::string_view code,
                                                 std::vector<function_entry>& found) = 0;
  /// Writes exactly one reply.
  virtual void run(const script_run& what, script_host& host, reply_builder& reply) = 0;
};

}  // namespace bulwark::kv
