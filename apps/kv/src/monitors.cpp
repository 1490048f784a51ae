// SPDX-License-Identifier: BSD-3-Clause
#include "monitors.hpp"

#include <chrono>
#include <utility>

namespace bulwark::kv {

namespace {

/// Returns a timestamp such as "1800000000.000042".
std::string seconds_since_1970() {
  constexpr std::int64_t micros_per_second = 1'000'000;
  const auto now = std::chrono::system_clock::now().time_since_epoch() / std::chrono::microseconds{1};
  return std::to_string(now / micros_per_second) + '.' +
         std::to_string(micros_per_second + now % micros_per_second).substr(1);
}

}  // namespace

void monitors::add(std::uint64_t client) {
  const std::lock_guard lock{mutex_};
  waiting_.try_emplace(client);
  any_ = true;
}

void monitors::remove(std::uint64_t client) {
  const std::lock_guard lock{mutex_};
  remove_locked(client);
}

void monitors::remove_locked(std::uint64_t client) {
  if (const auto removed = waiting_.extract(client)) budget_->give_back(removed.mapped().size());
  any_ = !waiting_.empty();
}

monitors::affected_clients monitors::show(std::string_view line) {
  const auto reply = ('+' + seconds_since_1970() + ' ').append(line).append("\r\n");
  affected_clients affected;
  const std::lock_guard lock{mutex_};
  for (auto& [client, lines] : waiting_) {
    const bool was_empty = lines.empty();
    lines += reply;
    if (!budget_->take(reply.size()) || lines.size() > bytes_each_max_)
      affected.overflowed.push_back(client);
    else if (was_empty)
      affected.to_wake.push_back(client);
  }
  for (const auto client : affected.overflowed) remove_locked(client);
  return affected;
}

std::string monitors::take(std::uint64_t client) {
  const std::lock_guard lock{mutex_};
  const auto found = waiting_.find(client);
  if (found == waiting_.end()) return {};
  budget_->give_back(found->second.size());
  return std::exchange(found->second, {});
}

}  // namespace bulwark::kv
