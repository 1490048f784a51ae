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

/// The numbers are stored in the log. See batch_header.
enum class batch_version : std::uint8_t { plain = 1, extended = 2, typed = 3 };

inline constexpr std::uint8_t database_count = 16;

/// Identifies a batch, so that the client's node can resend it if its outcome is unknown. See answer_cache.
struct batch_identity {
  std::uint64_t connection = 0;  ///< A random number, or 0 if the batch is never resent.
  std::uint64_t number = 0;      ///< It increases with each batch of the connection.
  std::uint64_t sent_after =
      0;  ///< The value of store_state::batches at the client's node before the first attempt.
  bool is_resent = false;
};

/// Says whether the only command of a batch may block, and whether it has already waited.
enum class blocking_mode : std::uint8_t { never, first_attempt, after_waiting };

/// A plain batch has what 0.1.0 knows, and means what it meant there. An extended one may have all commands,
/// and says when it came and from whom. The first extended one in the log extends the store, after which
/// 0.1.0 cannot follow it any more; it is refused as long as such a node is a member.
struct batch_header {
  bool is_extended = false;
  std::string_view user{};  ///< empty: it has not logged in
  protocol spoken = protocol::resp2;
  time_stamp stamp{};
  /// A typed batch is an extended batch that may use collections and the following fields. The first one in
  /// the log upgrades the store again, and is refused while a member does not know such batches.
  bool is_typed = false;
  std::uint8_t database = 0;
  blocking_mode blocking = blocking_mode::never;
  batch_identity identity{};
  /// A bounded batch is an extended or typed batch whose commands have limits on work and growth, and whose
  /// scripts have no effect if the store stops them. See docs/protocol.md#bounded-batches.
  bool is_bounded = false;
};

[[nodiscard]] bool is_extended_batch(std::string_view payload);
/// What the log has for others is neither.
[[nodiscard]] bool is_plain_batch(std::string_view payload);
/// @pre is_extended_batch(payload)
void put_stamp(std::string& payload, const time_stamp& stamp);
/// Sets batch_header::is_bounded. @pre is_extended_batch(payload)
void mark_as_bounded(std::string& payload);
/// @pre The payload is a typed batch.
void put_identity(std::string& payload, const batch_identity& identity);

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

/// The answer to a resent batch whose earlier outcome the store no longer knows. The batch is not executed.
inline constexpr std::string_view forgotten_answer{"\0\0\0\0?", 5};

}  // namespace bulwark::kv
