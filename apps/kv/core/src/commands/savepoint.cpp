// SPDX-License-Identifier: BSD-3-Clause
#include "savepoint.hpp"

namespace bulwark::kv {

savepoint::savepoint(execution& run) : run_{run} {
  run_.has_savepoint = true;
  run_.state.for_each_database([this](std::uint8_t number, const keyspace& keys) {
    auto& log = logs_[number];
    log.revision = keys.revision();
    database(number).record_changes(&log);
  });
}

savepoint::~savepoint() {
  run_.state.for_each_database(
      [this](std::uint8_t number, const keyspace&) { database(number).record_changes(nullptr); });
  run_.has_savepoint = false;
}

/// Unlike store_state::writable_database(), this leaves the revision as it is.
keyspace& savepoint::database(std::uint8_t number) const {
  return number == 0 ? run_.changes->keys : run_.changes->other_databases.at(number);
}

std::uint64_t savepoint::buffered_bytes() {
  constexpr std::size_t overhead_bytes = 64;
  for (; next_message_ < run_.published.size(); ++next_message_) {
    const auto& message = run_.published[next_message_];
    counted_bytes_ += overhead_bytes + message.channel.size() + message.text.size();
  }
  for (; next_ready_ < run_.ready.keys.size(); ++next_ready_)
    counted_bytes_ += overhead_bytes + run_.ready.keys[next_ready_].second.size();
  auto bytes = counted_bytes_;
  for (const auto& [number, log] : logs_) bytes += log.new_key_bytes;
  return bytes;
}

void savepoint::roll_back() {
  auto& others = run_.changes->other_databases;
  for (const auto& [number, log] : logs_) {
    // SWAPDB may have moved the keys. Lower databases already have their own keys back.
    for (auto& [other_number, keys] : others)
      if (other_number != number && keys.recorded_changes() == &log) database(number).swap(keys);
    database(number).undo_changes();
  }
  std::erase_if(others, [this](const auto& entry) { return !logs_.contains(entry.first); });
  run_.changes->messages = messages_;
  run_.published.resize(published_);
  run_.ready.keys.resize(ready_);
  run_.expired = expired_;
}

}  // namespace bulwark::kv
