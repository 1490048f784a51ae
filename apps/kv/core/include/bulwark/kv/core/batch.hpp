// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/consensus/core/wire.hpp"
#include "bulwark/kv/core/commands.hpp"
#include "bulwark/kv/core/log_clock.hpp"
#include "bulwark/kv/core/reply.hpp"

namespace bulwark::kv {

/// Bounds that the state machine enforces. They travel with each batch, so that all replicas decide alike
/// even while their configurations differ.
struct batch_limits {
  std::uint64_t memory_bytes_max = 0;        ///< of keys, values and their overhead; 0 means no bound
  std::uint32_t value_bytes_max = 1u << 20;  ///< of one value
  std::uint32_t reply_bytes_stop =
      1u << 20;  ///< no further command of the batch is executed behind so many bytes of replies
  std::uint32_t reply_bytes_max = 8u << 20;  ///< of one reply; larger ones are errors

  friend bool operator==(const batch_limits&, const batch_limits&) = default;
};

/// A plain batch has what 0.1.0 knows, and means what it meant there. An extended one may have all commands,
/// and says when it came and from whom. The first extended one in the log extends the store, after which
/// 0.1.0 cannot follow it any more; it is refused as long as such a node is a member.
struct batch_header {
  bool is_extended = false;
  std::string_view user{};  ///< empty: it has not logged in
  protocol spoken = protocol::resp2;
  time_stamp stamp{};
};

[[nodiscard]] bool is_extended_batch(std::string_view payload);
/// What the log has for others is neither.
[[nodiscard]] bool is_plain_batch(std::string_view payload);
/// @pre is_extended_batch(payload)
void put_stamp(std::string& payload, const time_stamp& stamp);

/// Collects commands of one connection into the payload of one request to the replicated state machine.
class batch_writer {
 public:
  explicit batch_writer(const batch_limits& limits, const batch_header& header = {});

  /// `arguments` are those behind the command's name.
  void add(command_id id, std::span<const std::string_view> arguments);

  [[nodiscard]] std::size_t count() const { return count_; }
  [[nodiscard]] std::size_t bytes() const { return payload_.size(); }
  std::string take() && { return std::move(payload_); }

 private:
  std::string payload_;
  std::size_t count_ = 0;
};

/// Reads what batch_writer wrote. The views point into the payload.
class batch_reader {
 public:
  explicit batch_reader(std::string_view payload);

  [[nodiscard]] const batch_limits& limits() const { return limits_; }
  [[nodiscard]] const batch_header& header() const { return header_; }

  /// The next command, or false at the end or where the payload is malformed; then `complete()` tells which.
  bool next(command_id& id, std::vector<std::string_view>& arguments);

  [[nodiscard]] bool complete() const { return in_.complete(); }

 private:
  consensus::wire_reader in_;
  batch_limits limits_;
  batch_header header_;
};

/// The payload without its first `done` commands; empty if there are no more.
std::string without_first(std::string_view payload, std::size_t done);
/// The same under another header.
std::string without_first(std::string_view payload, std::size_t done, const batch_header& header);

/// The start of the state machine's answer to a batch: how many of its commands, from the first on, were
/// executed. Their replies follow (see reply.hpp). It is at least one unless the payload was malformed, or
/// needs_log(). Behind the replies to a command with trait::alone stand the settings, as far as they concern
/// its user.
bool read_executed(std::string_view& answer, std::size_t& executed);

/// Set in that number: a read has met a key whose time may be over, which only the log can decide. The rest
/// is to be sent as an extended write.
inline constexpr std::uint32_t rest_by_log = 1u << 31;
[[nodiscard]] bool needs_log(std::string_view answer);

/// The beginning of the error for a batch that is extended too early.
inline constexpr std::string_view lacks_upgrade = "ERR this takes an upgrade of all nodes; nothing was done";

}  // namespace bulwark::kv
