// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/answer_cache.hpp"

namespace bulwark::kv {

std::optional<std::string_view> answer_cache::find(const batch_identity& batch) const {
  const auto found = by_connection_.find(batch.connection);
  if (found == by_connection_.end()) {
    if (batch.is_resent && forgotten_through_ > batch.sent_after) return forgotten_answer;
    return std::nullopt;
  }
  const auto& latest = *found->second;
  if (batch.number > latest.number) return std::nullopt;
  if (batch.number < latest.number) return forgotten_answer;
  return latest.answer;
}

void answer_cache::put(const batch_identity& batch, std::string_view answer, std::uint64_t position,
                       std::int64_t now) {
  const auto [found, is_new] = by_connection_.try_emplace(batch.connection);
  if (is_new)
    found->second = oldest_first_.insert(oldest_first_.end(), {batch.connection});
  else
    oldest_first_.splice(oldest_first_.end(), oldest_first_, found->second);
  auto& latest = *found->second;
  bytes_ = bytes_ - latest.answer.size() + answer.size();
  latest.number = batch.number;
  latest.position = position;
  latest.expires_at = static_cast<std::uint64_t>(now + retention_ms);
  std::string{answer}.swap(latest.answer);  // An assignment would keep the memory of a large answer.
  while (oldest_first_.size() > 1) {
    const auto& oldest = oldest_first_.front();
    if (oldest_first_.size() <= connections_max && bytes_ <= bytes_max &&
        oldest.expires_at > static_cast<std::uint64_t>(now))
      return;
    forgotten_through_ = oldest.position;
    bytes_ -= oldest.answer.size();
    by_connection_.erase(oldest.connection);
    oldest_first_.pop_front();
  }
}

void answer_cache::clear() {
  if (!oldest_first_.empty()) forgotten_through_ = oldest_first_.back().position;
  oldest_first_.clear();
  by_connection_.clear();
  bytes_ = 0;
}

void answer_cache::save(std::string& out) const {
  wire_writer writer{out};
  writer.write(forgotten_through_, static_cast<std::uint32_t>(oldest_first_.size()));
  for (const auto& kept : oldest_first_)
    writer.write(kept.connection, kept.number, kept.position, kept.expires_at, kept.answer);
}

bool answer_cache::read(wire_reader& in) {
  in.read(forgotten_through_);
  for (auto count = in.take_count(36); count > 0 && in.good(); --count) {
    const auto kept = oldest_first_.insert(oldest_first_.end(), entry{});
    in.read(kept->connection, kept->number, kept->position, kept->expires_at, kept->answer);
    in.require(by_connection_.emplace(kept->connection, kept).second);
    bytes_ += kept->answer.size();
  }
  return in.good();
}

}  // namespace bulwark::kv
