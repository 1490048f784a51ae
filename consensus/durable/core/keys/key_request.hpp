// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <variant>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/consensus/core/commit_offer.hpp"
#include "bulwark/consensus/core/key_control_messages.hpp"
#include "bulwark/consensus/core/key_messages.hpp"
#include "bulwark/consensus/core/key_scan_messages.hpp"
#include "core/data/data_messages.hpp"

namespace bulwark::consensus::keys {

struct plain_message {};

struct idempotent_call {
  std::string name;
  std::uint64_t message_type = 0;  ///< See request_record.
};

/// See key_control::delivery.
struct outbox_message {
  std::string sender;
  outbox_position position;
};

/// Stands for whichever reminder of the key is first when its turn comes.
struct due_reminder {
  std::string name{};  ///< This is set when the turn begins.
};

/// See key_control::when_finished.
struct finish_watch {
  duration wait_max;
  std::optional<instant> until{};  ///< This is set once the request has begun to wait.
};

/// See key_control::lock_request.
struct lock_operation {
  key_control::lock_step step;
  attempt_id attempt;
  duration hold_time{};
  std::uint32_t calls = 0;
  bool only_if_free = false;
  std::uint64_t revision = 0;
};

/// Asks the key of a transaction's name for its decision, without starting its arbiter.
struct name_lookup {};

/// Asks that key for an offer to store this decision.
struct name_offer {
  std::uint64_t attempt = 0;
  duration hold_time{};
  packed decision{};
  std::vector<outgoing> outbox{};
};

/// Deletes the key if its retention has ended. Like a reminder, it has no sender.
struct due_expiry {};

/// Counts the index_update requests of one step of an index_builder. They share it until they have ended.
struct index_batch {
  std::size_t unfinished = 0;
  /// This has one problem for each index and shard at most.
  std::map<std::pair<std::uint32_t, std::uint32_t>, index_problem> problems{};
};

/// Saves the key again unless its entries match the catalog. It has no sender.
struct index_update {
  std::shared_ptr<index_batch> batch;
};

/// The key's own actor asks this before it reads a collection from the table. It does not wait for a turn.
struct collection_lookup {
  std::string name;
};

/// The table has all elements of the collection by now, except for the writes of the key's transaction.
struct visible_collection {
  collection header{};
  std::map<std::int64_t, element_write> writes{};
};

using request_kind =
    std::variant<plain_message, idempotent_call, outbox_message, due_reminder, finish_watch, lock_operation,
                 key_control::deadlock_probe, key_control::revive_reminder, key_scan::erase_key,
                 dead_letters::steer_outbox, name_lookup, name_offer, due_expiry, index_update,
                 collection_lookup, std::shared_ptr<const key_data::file_step>>;

/// An error that comes from the host, and not from a handler.
struct host_error {
  enum class code : std::uint8_t {
    expired,
    overloaded,
    shed,  ///< It is like `overloaded`, and counts in the node's load shedding.
    not_handled,
    try_another_host,
    invalid,
    other_message_type,  ///< The idempotency key was used for another type.
    hung,
    unknown_outcome,
    conflict,  ///< Another key has the unique value.
  };

  code cause;
  std::string text{};
};

struct empty_reply {};

/// Stands for the reply or the error of the handler, which stays outside the core.
struct handler_reply {
  bool has_changed_key = false;
};

/// A `packed` is the stored reply to an idempotent call.
using key_reply = std::variant<empty_reply, handler_reply, packed, bool, std::uint64_t, host_error,
                               std::shared_ptr<commit_offer>, std::shared_ptr<visible_collection>>;

/// All copies of a request that are at the host share this; see request_records.
struct record_lookup {
  std::string key;
  std::string id;
  std::optional<request_record> record{};  ///< It holds nothing until the table has replied.
  /// The next write replaces this row. It is unknown before version 7 of the table.
  std::optional<request_summary> row{};
};

/// Has what the core must know about a message for a key. A derived class adds the message and its sender.
struct key_request {
  key_request() = default;
  key_request(const key_request&) = delete;
  key_request& operator=(const key_request&) = delete;
  virtual ~key_request() = default;

  template <class Kind>
  [[nodiscard]] const Kind* as() const {
    return std::get_if<Kind>(&kind);
  }

  /// The steps that follow `acquire` overtake the requests that wait for the lock.
  [[nodiscard]] bool passes_lock() const {
    return as<lock_operation>() && as<lock_operation>()->step != key_control::lock_step::acquire;
  }
  [[nodiscard]] bool is_step(key_control::lock_step step) const {
    return as<lock_operation>() && as<lock_operation>()->step == step;
  }
  [[nodiscard]] bool makes_offer() const {
    return as<name_offer>() || is_step(key_control::lock_step::offer);
  }
  [[nodiscard]] bool is_timer() const { return as<due_reminder>() || as<due_expiry>() || as<index_update>(); }
  /// Returns whether this is an `acquire` that must not wait.
  [[nodiscard]] bool needs_free_key() const {
    return as<lock_operation>() && as<lock_operation>()->only_if_free;
  }

  std::string key;
  request_kind kind;
  instant deadline = instant::max();          ///< The sender waits until then.
  instant start_by = instant::max();          ///< The request expires unless its turn begins by then.
  instant worth_lock_until = instant::max();  ///< After this, an `acquire` has too little time left.
  key_control::turn_id caller;                ///< The keyed handler that waits for the answer, if any.
  bool is_new_work = false;                   ///< An overloaded host or key may refuse the request.
  bool continues_work = false;                ///< See keyed_kind::continues_work.
  bool is_traced = false;
  bool allows_stale_reply = false;  ///< See keyed_kind::allows_stale_reply.

  // The core sets these.
  std::uint64_t number = 0;         ///< Identifies the request and its turn.
  std::uint64_t next_exchange = 0;  ///< The number of the first exchange after its arrival.
  instant next_probe{};
  std::shared_ptr<record_lookup> lookup;
};
using key_request_ptr = std::unique_ptr<key_request>;

}  // namespace bulwark::consensus::keys
