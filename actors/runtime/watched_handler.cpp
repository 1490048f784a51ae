// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/watched_handler.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <ctime>
#include <thread>
#include <utility>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "elements.hpp"
#include "message_types.hpp"

namespace bulwark {

namespace {

constexpr std::chrono::milliseconds blocking_threshold{20};
constexpr std::chrono::milliseconds report_threshold{100};
constexpr std::chrono::minutes report_pause{1};

/// Queries the coarse clock, which advances once per kernel tick and is five times faster to read. That
/// matters because it is read twice per message.
duration coarse(int (*query)(clockid_t, timespec*)) {
  timespec value{};
  query(CLOCK_MONOTONIC_COARSE, &value);
  return std::chrono::seconds{value.tv_sec} + std::chrono::nanoseconds{value.tv_nsec};
}
duration coarse_now() { return coarse(::clock_gettime); }
duration coarse_tick() { return coarse(::clock_getres); }

}  // namespace

[[gnu::hot]] void blocking_stats::add(const blocking_stats& earlier) {
  if (now_ms == 0 && earlier.longest_ms > longest_ms) message = earlier.message;
  times += earlier.times;
  total_ms += earlier.total_ms;
  longest_ms = std::max(longest_ms, earlier.longest_ms);
}

/// Prevents the actor from leaving its handler, if it is in one.
class watched_handler::pin {
 public:
  explicit pin(watched_handler& handler)
      : phase_{handler.phase_}, holds_{transition(phase_, phase::pinned)} {}
  ~pin() {
    if (holds_) phase_.store(phase::inside, std::memory_order_release);
  }
  pin(const pin&) = delete;
  pin& operator=(const pin&) = delete;

  explicit operator bool() const { return holds_; }

  /// Waits until the handler is not pinned, and changes `inside` to `next`. Returns false if the actor is
  /// outside a handler.
  static bool transition(std::atomic<phase>& state, phase next) {
    for (;; std::this_thread::yield()) {
      auto found = phase::inside;
      if (state.compare_exchange_strong(found, next)) return true;
      if (found == phase::outside) return false;
    }
  }

 private:
  std::atomic<phase>& phase_;
  const bool holds_;
};

[[gnu::hot]] void watched_handler::enter(const caf::mailbox_element& element, bool is_timed) noexcept {
  if (phase_.load(std::memory_order_relaxed) != phase::outside) return;  // A handler has called consume().
  if (element.mid.is_request()) asker_ = {element.sender, element.mid};  // The handler may move these away.
  if (is_timed) {
    type_ = first_type(element.content());
    is_answer_ = element.mid.is_response();
    began_ = coarse_now();
  }
  phase_.store(phase::inside, std::memory_order_release);
}

[[gnu::hot]] void watched_handler::leave() {
  if (!pin::transition(phase_, phase::outside)) return;
  asker_.who.reset();
  const auto length = elapsed();
  if (length < blocking_threshold) return;
  {
    const std::lock_guard guard{mutex_};
    if (!past_) past_ = std::make_unique<blocking_stats>();
    past_->add(current_message_stats(length));
  }
  if (!std::exchange(is_reported_, false)) return;
  reported_ = length;
  report(length, true);
}

// -- timing -----------------------------------------------------------------------------------------------

duration watched_handler::elapsed() const {
  return began_ == duration{} ? duration{} : coarse_now() - began_;
}

std::string watched_handler::message_text() const {
  return (is_answer_ ? "the answer " : "") + part_type_text(type_);
}

blocking_stats watched_handler::current_message_stats(duration length) const {
  const auto ms = static_cast<std::uint64_t>(length / std::chrono::milliseconds{1});
  return {.times = 1, .total_ms = ms, .longest_ms = ms, .now_ms = ms, .message = message_text()};
}

duration watched_handler::busy_for() {
  const pin inside{*this};
  return inside ? std::max(elapsed() - coarse_tick(), duration{}) : duration{};
}

[[gnu::hot]] blocking_stats watched_handler::blocking() {
  const pin inside{*this};
  const auto length = inside ? elapsed() : duration{};
  auto stats = length < blocking_threshold ? blocking_stats{} : current_message_stats(length);
  const std::lock_guard guard{mutex_};
  if (past_) stats.add(*past_);
  return stats;
}

[[gnu::hot]] void watched_handler::report_to(caf::actor_addr supervisor) {
  const std::lock_guard guard{mutex_};
  supervisor_ = std::move(supervisor);
}

void watched_handler::report_if_blocked() {
  const pin inside{*this};
  if (!inside || is_reported_ || may_block_) return;
  const auto length = elapsed();
  if (length < report_threshold || (coarse_now() < quiet_until_ && length < 2 * reported_)) return;
  is_reported_ = true;
  quiet_until_ = coarse_now() + report_pause;
  report(length, false);
}

void watched_handler::report(duration length, bool is_over) {
  std::unique_lock guard{mutex_};
  const auto supervisor = caf::actor_cast<caf::actor>(supervisor_);
  guard.unlock();
  const auto message_type = message_text();
  if (supervisor)
    caf::anon_send(supervisor, handler_blocked{actor_.address(), message_type, length, is_over});
  else if (is_over)
    complain("blocked by " + message_type, actor_.label() + " blocked its thread for " +
                                               std::to_string(current_message_stats(length).now_ms) +
                                               " ms at " + message_type);
}

// -- pending requests -------------------------------------------------------------------------------------

watched_handler::promise_note watched_handler::note_promise(asker requester) {
  const std::lock_guard guard{mutex_};
  return promises_.insert(promises_.end(), std::move(requester));
}

void watched_handler::forget_promise(promise_note promise) {
  const std::lock_guard guard{mutex_};
  promises_.erase(promise);  // The promise still holds a reference to the requester.
}

void watched_handler::fail_askers(const caf::error& problem, const std::function<void()>& while_pinned) {
  const pin inside{*this};
  if (!inside) return;
  std::unique_lock guard{mutex_};
  auto requesters = promises_;
  guard.unlock();
  const auto is_current = [this](const asker& requester) {
    return requester.who == asker_.who && requester.request.request_id() == asker_.request.request_id();
  };
  if (asker_.who && std::ranges::none_of(requesters, is_current)) requesters.push_back(asker_);
  // This runs first, so that an immediate retry is queued after the messages that were waiting.
  while_pinned();
  for (const auto& requester : requesters) send_error(requester.who, requester.request, problem);
}

}  // namespace bulwark
