// SPDX-License-Identifier: BSD-3-Clause
#include "dumps.hpp"

#include "saved_entry.hpp"

namespace bulwark::kv {

dump::dump(const store_state& state) : clock_{state.clock} {
  state.for_each_database(
      [this](std::uint8_t number, const keyspace& keys) { databases_[number] = keys.begin_walk(); });
  for (const auto& [name, library] : state.scripts.libraries()) {
    wire_writer{ready_}.write(rdb::opcode::library);
    rdb::append_string(ready_, library.code);
  }
}

std::optional<std::string> dump::next(std::size_t bytes_max) {
  // Keys that were created meanwhile take time but add no bytes, so the steps are limited too.
  for (auto steps = bytes_max / 16 + 1; steps > 0 && !databases_.empty() && ready_.size() < bytes_max;
       --steps)
    write_more();
  if (databases_.empty() && ready_.empty()) return std::nullopt;
  auto piece = ready_.substr(0, bytes_max);
  ready_.erase(0, piece.size());
  checksum_ = rdb::checksum(piece, checksum_);
  offset_ += piece.size();
  return piece;
}

/// Expired keys are included, with an expiry time in the past.
void dump::write_more() {
  if (value_) {
    if (!value_->append_next(ready_)) value_.reset();
    return;
  }
  wire_writer out{ready_};
  auto found = databases_.begin()->second->next_entry();
  if (!found) {
    databases_.erase(databases_.begin());
    is_selected_ = false;
    if (!databases_.empty()) return;
    out.write(rdb::opcode::end);
    return out.put(rdb::checksum(ready_, checksum_));
  }
  auto& [key, entry] = *found;
  if (!entry) return;
  if (!std::exchange(is_selected_, true)) out.write(rdb::opcode::database, databases_.begin()->first);
  if (entry->deadline != 0)
    out.write(rdb::opcode::expiry_ms, static_cast<std::uint64_t>(clock_.to_wall(entry->deadline)));
  out.write(value_.emplace(std::move(*entry)).type());
  rdb::append_string(ready_, key);
}

dump* dumps::begin(std::string_view name, const store_state& state, instant now) {
  forget_idle(now);
  if (open_.size() >= at_once_max || open_.contains(name)) return nullptr;
  return &open_.emplace(name, open_dump{dump{state}, now}).first->second.transfer;
}

dump* dumps::resume_at(std::string_view name, std::uint64_t offset, instant now) {
  const auto found = open_.find(name);
  if (found == open_.end() || found->second.transfer.offset() != offset) return nullptr;
  found->second.last_request = now;
  return &found->second.transfer;
}

void dumps::end(std::string_view name) { open_.erase(std::string{name}); }

void dumps::forget_idle(instant now) {
  std::erase_if(open_, [&](const auto& entry) { return now - entry.second.last_request > idle_max; });
}

}  // namespace bulwark::kv
