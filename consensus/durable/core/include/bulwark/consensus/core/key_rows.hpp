// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/consensus/core/key_messages.hpp"

namespace bulwark::consensus::keys {

// A key table consists of ordered rows: records, requests, receipts, and the index rows that follow from
// them. The messages here came with version 7. They are stored in logs, so fields may only be appended.

/// Has the index rows and the counters of a table. They follow from its `records`, and are not saved.
struct row_index {
  using timers = std::set<std::pair<std::int64_t, std::string>>;

  struct of_shard {
    timers reminders, suspects;       ///< These hold the first reminder of each key.
    timers keys, requests, receipts;  ///< These hold expiry times.
    std::set<std::string> unfinished;
    std::uint64_t feed_bytes = 0;

    friend bool operator==(const of_shard&, const of_shard&) = default;
  };

  std::vector<of_shard> shards = std::vector<of_shard>(shard_count);
  std::map<std::string, std::set<std::string>> by_label{};
  std::map<std::string, std::string, std::less<>> entries{};  ///< These are the rows of the declared indexes.
  std::uint64_t key_bytes = 0, prepared_keys = 0, outbox_messages = 0, dead_messages = 0;

  friend bool operator==(const row_index&, const row_index&) = default;
};

/// Each list has a bounded length. What is left over is found by the next read.
struct due_timers {
  std::vector<std::string> reminders{};
  std::vector<std::string> suspects{};
  std::vector<std::string> expired_keys{};
  std::vector<request_change> expired_requests{};
  bool has_more_expired = false;
};

}  // namespace bulwark::consensus::keys

namespace bulwark::consensus::key_rows {

struct found_rows {
  /// This is 0 if the table does not know the host, or has not reached version 7. Nothing was read then.
  std::uint64_t revision = 0;
  /// These two answer a prefix of what was asked for, which has at least one element.
  std::vector<keys::kept_key> records{};
  std::vector<keys::request_record> requests{};  ///< They may have expired.
  keys::due_timers timers{};
};

/// Reads rows for a host. Any replica may answer, because the host checks the revision.
struct read_rows {
  using answer = found_rows;

  std::uint64_t host = 0;
  std::uint64_t bytes_max = batch_bytes_max;
  std::vector<std::string> keys{};
  std::vector<std::string> requests{};  ///< Each is a scoped_name() or a receipt_name().
  bool finds_reminders = false;         ///< These two search the host's shards, as of the time `now_ms`.
  bool finds_expired = false;
  std::int64_t now_ms = 0;
};

/// Stores the changes of transactions. The table checks nothing, so this must be part of a joint command that
/// requires the guards of the keys' hosts.
struct commit_saves {
  using answer = std::uint64_t;  ///< The table's new revision.

  std::vector<keys::record_change> saves{};
};

}  // namespace bulwark::consensus::key_rows

namespace bulwark::consensus::keys {
using key_rows::commit_saves, key_rows::found_rows, key_rows::read_rows;
}
