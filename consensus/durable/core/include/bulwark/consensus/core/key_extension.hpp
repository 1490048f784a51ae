// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <compare>
#include <cstdint>
#include <string>
#include <vector>

#include "bulwark/actors/core/packed_value.hpp"
#include "bulwark/consensus/core/key_collections.hpp"

/// These records are stored in logs and snapshots, so fields may only be appended.
namespace bulwark::consensus::keys {

/// A stored reminder.
struct alarm {
  std::string name{};
  std::int64_t due_ms = 0;   ///< The due time in milliseconds since 1970.
  std::uint8_t crashes = 0;  ///< See crash_policy.hpp.
  friend bool operator==(const alarm&, const alarm&) = default;
};

/// Identifies one attempt of a transaction.
struct attempt_id {
  std::string name{};       ///< This is the key of its arbiter. It is empty for a read-only transaction.
  std::uint64_t token = 0;  ///< The arbiter's fencing token when it opened the attempt.
  std::uint64_t number = 0;
  friend bool operator==(const attempt_id&, const attempt_id&) = default;
};

/// Orders the messages of one sender. It keeps increasing when the sender moves or is deleted.
struct outbox_position {
  std::uint64_t token = 0;   ///< The sender's fencing token.
  std::uint64_t serial = 0;  ///< A counter of the sender's host.
  friend auto operator<=>(const outbox_position&, const outbox_position&) = default;  // NOLINT(*-use-nullptr)
};

enum class outgoing_kind : std::uint8_t {
  message,
  job,
  commit,
  idempotent_message,  ///< Its receiver needs no receipt.
  publication,         ///< Its `key` is the name of a topic.
};

/// An entry of a key's outbox.
struct outgoing {
  outgoing_kind kind = outgoing_kind::message;
  std::string service{};  ///< The receiving keyed service, or the state of the job queue.
  std::string key{};      ///< The receiving key, or the ID of the job.
  std::string type{};     ///< The type of the message, or the kind of the job.
  packed value{};         ///< See with_schema().
  std::int64_t due_ms = 0;
  std::int32_t priority = 0;
  attempt_id attempt{};  ///< The attempt that has committed.
  outbox_position position{};
  std::string trace{};  ///< The traceparent of the request that created the entry. It was added in version 4.

  // Version 6
  /// See crash_policy.hpp. An attempt in progress is counted already, because the sender may die in it.
  std::uint8_t crashes = 0;
  std::int64_t dead_since_ms = 0;  ///< If this is not 0, the entry waits for an operator.

  [[nodiscard]] bool has_receiver_of(const outgoing& other) const noexcept {
    return service == other.service && key == other.key;
  }

  [[nodiscard]] std::size_t size() const noexcept {
    return 256 + service.size() + key.size() + type.size() + value.size() + attempt.name.size();
  }
  friend bool operator==(const outgoing&, const outgoing&) = default;
};

/// Holds what a key will store if the attempt commits.
struct prepared_change {
  attempt_id attempt{};
  packed state{};
  std::vector<alarm> alarms{};
  std::uint32_t default_version = 0;
  std::vector<outgoing> outbox{};
  // Version 9
  std::vector<collection> collections{};
  std::vector<element_write> writes{};
  friend bool operator==(const prepared_change&, const prepared_change&) = default;
};

/// The parts of a key's record that most keys do not need. They were added in version 3.
struct key_extension {
  std::vector<prepared_change> prepared{};  ///< There is at most one.
  std::vector<outgoing> outbox{};           ///< The oldest entry comes first.
  std::string label{};                      ///< The table counts and lists keys by their labels.
  /// If this is above zero, the table deletes the key this long after its outbox has become empty.
  std::int64_t retention_ms = 0;
  std::int64_t expires_ms = 0;  ///< The table sets this, in terms of records::uptime_ms.
  // Version 9
  std::vector<collection> collections{};
  /// These are the changes of a turn or of a hold. A save moves them into record_change::elements.
  std::vector<element_write> writes{};
  std::vector<std::string> claims{};   ///< The key wants these entries of unique indexes.
  std::uint64_t claiming_attempt = 0;  ///< This identifies the transaction that has made the claims, or is 0.

  void drop_claims() {
    claims.clear();
    claiming_attempt = 0;
  }
  /// Returns whether the key's host has work to do even if no message arrives.
  [[nodiscard]] bool is_unfinished() const { return !prepared.empty() || !outbox.empty() || !claims.empty(); }
  [[nodiscard]] std::size_t size() const noexcept;
  friend bool operator==(const key_extension&, const key_extension&) = default;
};

}  // namespace bulwark::consensus::keys
