// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/request_context.hpp"

#include <array>
#include <caf/all.hpp>
#include <deque>
#include <mutex>
#include <unordered_map>
#include <utility>

#include "bulwark/actors/core/pending_table.hpp"
#include "runtime/actor_flags.hpp"

namespace bulwark {

namespace {

using request_key = std::pair<const void*, std::uint64_t>;

struct request_key_hash {
  std::size_t operator()(const request_key& key) const noexcept {
    return (std::hash<const void*>{}(key.first) ^ key.second) * 0x9e3779b97f4a7c15;
  }
};

/// Holds a share of the process's request contexts. Sharding reduces lock contention.
struct alignas(64) context_shard {
  struct entry {
    caf::actor_addr sender;  ///< This reference prevents another actor from reusing the address.
    request_context_ptr context;
  };
  static constexpr std::size_t given_up_max = 128;

  std::mutex mutex;
  std::unordered_map<request_key, entry, request_key_hash> entries;
  std::deque<request_key> given_up;
};

/// The shards are never destroyed, because threads may still send requests while the process exits.
context_shard& context_shard_of(const request_key& key) {
  static auto& shards = *new std::array<context_shard, 64>;
  return shards[request_key_hash{}(key) >> 58];
}

/// Returns a number that is the same for all delivery attempts of a router.
std::uint64_t request_number(caf::message_id request) {
  return request.integer_value() & ((std::uint64_t{1} << pending_table<bool>::number_bits) - 1);
}

}  // namespace

bool request_context::is_abandoned() const {
  for (const auto* context = this; context; context = context->above.get()) {
    const auto requester = caf::actor_cast<caf::strong_actor_ptr>(context->asker);
    if (!requester || requester->get()->getf(has_ended_flags)) return true;
  }
  return false;
}

request_context_registration::request_context_registration(caf::actor_addr sender, caf::message_id request,
                                                           request_context_ptr context)
    : sender_{caf::actor_cast<caf::actor_control_block*>(sender)}, number_{request_number(request)} {
  auto& shard = context_shard_of({sender_, number_});
  const std::lock_guard guard{shard.mutex};
  shard.entries.try_emplace({sender_, number_}, context_shard::entry{std::move(sender), std::move(context)});
}

request_context_registration::request_context_registration(request_context_registration&& other) noexcept
    : sender_{std::exchange(other.sender_, nullptr)}, number_{other.number_} {}

request_context_registration& request_context_registration::operator=(
    request_context_registration&& other) noexcept {
  std::swap(sender_, other.sender_);
  std::swap(number_, other.number_);
  return *this;
}

request_context_registration::~request_context_registration() {
  if (!sender_) return;
  auto& shard = context_shard_of({sender_, number_});
  const std::lock_guard guard{shard.mutex};
  shard.entries.erase({sender_, number_});
}

void request_context_registration::give_up() {
  if (!sender_) return;
  auto& shard = context_shard_of({sender_, number_});
  const std::lock_guard guard{shard.mutex};
  shard.given_up.emplace_back(std::exchange(sender_, nullptr), number_);
  if (shard.given_up.size() <= context_shard::given_up_max) return;
  shard.entries.erase(shard.given_up.front());
  shard.given_up.pop_front();
}

request_context_ptr errand_of(const caf::strong_actor_ptr& sender, caf::message_id request) {
  if (!sender || !request.is_request()) return nullptr;
  const request_key key{sender.get(), request_number(request)};
  auto& shard = context_shard_of(key);
  const std::lock_guard guard{shard.mutex};
  const auto found = shard.entries.find(key);
  return found == shard.entries.end() ? nullptr : found->second.context;
}

}  // namespace bulwark
