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

using errand_key = std::pair<const void*, std::uint64_t>;

struct hash_of_errand_key {
  std::size_t operator()(const errand_key& one) const noexcept {
    return (std::hash<const void*>{}(one.first) ^ one.second) * 0x9e3779b97f4a7c15;
  }
};

/// A part of all errands of the process, so that threads seldom wait for each other.
struct alignas(64) errand_drawer {
  struct noted {
    caf::actor_addr sender;  ///< keeps its address from being another's
    request_context_ptr what;
  };
  static constexpr std::size_t given_up_max = 128;

  std::mutex mutex;
  std::unordered_map<errand_key, noted, hash_of_errand_key> all;
  std::deque<errand_key> given_up;
};

/// Never destroyed, as threads may still ask while the process ends.
errand_drawer& drawer_of(const errand_key& one) {
  static auto& all = *new std::array<errand_drawer, 64>;
  return all[hash_of_errand_key{}(one) >> 58];
}

/// The same for all attempts of a router.
std::uint64_t errand_number(caf::message_id request) {
  return request.integer_value() & ((std::uint64_t{1} << pending_table<bool>::number_bits) - 1);
}

}  // namespace

bool request_context::is_abandoned() const {
  for (const auto* one = this; one; one = one->above.get()) {
    const auto held = caf::actor_cast<caf::strong_actor_ptr>(one->asker);
    if (!held || held->get()->getf(has_ended_flags)) return true;
  }
  return false;
}

request_context_registration::request_context_registration(caf::actor_addr sender, caf::message_id request,
                                                           request_context_ptr what)
    : sender_{caf::actor_cast<caf::actor_control_block*>(sender)}, number_{errand_number(request)} {
  auto& its = drawer_of({sender_, number_});
  const std::lock_guard guard{its.mutex};
  its.all.try_emplace({sender_, number_}, errand_drawer::noted{std::move(sender), std::move(what)});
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
  auto& its = drawer_of({sender_, number_});
  const std::lock_guard guard{its.mutex};
  its.all.erase({sender_, number_});
}

void request_context_registration::give_up() {
  if (!sender_) return;
  auto& its = drawer_of({sender_, number_});
  const std::lock_guard guard{its.mutex};
  its.given_up.emplace_back(std::exchange(sender_, nullptr), number_);
  if (its.given_up.size() <= errand_drawer::given_up_max) return;
  its.all.erase(its.given_up.front());
  its.given_up.pop_front();
}

request_context_ptr errand_of(const caf::strong_actor_ptr& sender, caf::message_id request) {
  if (!sender || !request.is_request()) return nullptr;
  const errand_key key{sender.get(), errand_number(request)};
  auto& its = drawer_of(key);
  const std::lock_guard guard{its.mutex};
  const auto found = its.all.find(key);
  return found == its.all.end() ? nullptr : found->second.what;
}

}  // namespace bulwark
