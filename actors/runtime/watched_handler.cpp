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

constexpr std::chrono::milliseconds blocked_from{20};
constexpr std::chrono::milliseconds reported_from{100};
constexpr std::chrono::minutes report_pause{1};

/// Of a clock that moves once a tick, and takes a fifth of the time to read: it is read twice a message.
duration coarse(int (*ask)(clockid_t, timespec*)) {
  timespec told{};
  ask(CLOCK_MONOTONIC_COARSE, &told);
  return std::chrono::seconds{told.tv_sec} + std::chrono::nanoseconds{told.tv_nsec};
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

/// Keeps the actor within its handler, if it is in one.
class watched_handler::pin {
 public:
  explicit pin(watched_handler& of) : phase_{of.phase_}, holds_{move_on(phase_, phase::pinned)} {}
  ~pin() {
    if (holds_) phase_.store(phase::inside, std::memory_order_release);
  }
  pin(const pin&) = delete;
  pin& operator=(const pin&) = delete;

  explicit operator bool() const { return holds_; }

  /// From inside, once nobody has pinned it. False if it is outside.
  static bool move_on(std::atomic<phase>& now, phase next) {
    for (;; std::this_thread::yield()) {
      auto found = phase::inside;
      if (now.compare_exchange_strong(found, next)) return true;
      if (found == phase::outside) return false;
    }
  }

 private:
  std::atomic<phase>& phase_;
  const bool holds_;
};

[[gnu::hot]] void watched_handler::enter(const caf::mailbox_element& element, bool is_timed) noexcept {
  if (phase_.load(std::memory_order_relaxed) != phase::outside) return;  // a handler has called consume()
  if (element.mid.is_request()) asker_ = {element.sender, element.mid};  // a handler may take them away
  if (is_timed) {
    type_ = first_type(element.content());
    is_answer_ = element.mid.is_response();
    began_ = coarse_now();
  }
  phase_.store(phase::inside, std::memory_order_release);
}

[[gnu::hot]] void watched_handler::leave() {
  if (!pin::move_on(phase_, phase::outside)) return;
  asker_.who.reset();
  const auto length = elapsed();
  if (length < blocked_from) return;
  {
    const std::lock_guard guard{mutex_};
    if (!past_) past_ = std::make_unique<blocking_stats>();
    past_->add(this_message(length));
  }
  if (!std::exchange(is_reported_, false)) return;
  reported_ = length;
  report(length, true);
}

// -- how long it takes ------------------------------------------------------------------------------------

duration watched_handler::elapsed() const {
  return began_ == duration{} ? duration{} : coarse_now() - began_;
}

std::string watched_handler::message_text() const {
  return (is_answer_ ? "the answer " : "") + part_type_text(type_);
}

blocking_stats watched_handler::this_message(duration length) const {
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
  auto all = length < blocked_from ? blocking_stats{} : this_message(length);
  const std::lock_guard guard{mutex_};
  if (past_) all.add(*past_);
  return all;
}

[[gnu::hot]] void watched_handler::report_to(caf::actor_addr supervisor) {
  const std::lock_guard guard{mutex_};
  supervisor_ = std::move(supervisor);
}

void watched_handler::report_if_blocked() {
  const pin inside{*this};
  if (!inside || is_reported_) return;
  const auto length = elapsed();
  if (length < reported_from || (coarse_now() < quiet_until_ && length < 2 * reported_)) return;
  is_reported_ = true;
  quiet_until_ = coarse_now() + report_pause;
  report(length, false);
}

void watched_handler::report(duration length, bool is_over) {
  std::unique_lock guard{mutex_};
  const auto supervisor = caf::actor_cast<caf::actor>(supervisor_);
  guard.unlock();
  const auto what = message_text();
  if (supervisor)
    caf::anon_send(supervisor, handler_blocked{actor_.address(), what, length, is_over});
  else if (is_over)
    complain("blocked by " + what, actor_.label() + " blocked its thread for " +
                                       std::to_string(this_message(length).now_ms) + " ms at " + what);
}

// -- who waits for it -------------------------------------------------------------------------------------

watched_handler::promise_note watched_handler::note_promise(asker to) {
  const std::lock_guard guard{mutex_};
  return promises_.insert(promises_.end(), std::move(to));
}

void watched_handler::forget_promise(promise_note which) {
  const std::lock_guard guard{mutex_};
  promises_.erase(which);  // the promise still holds who asked
}

void watched_handler::fail_askers(const caf::error& problem, const std::function<void()>& meanwhile) {
  const pin inside{*this};
  if (!inside) return;
  std::unique_lock guard{mutex_};
  auto all = promises_;
  guard.unlock();
  const auto is_present = [this](const asker& one) {
    return one.who == asker_.who && one.request.request_id() == asker_.request.request_id();
  };
  if (asker_.who && std::ranges::none_of(all, is_present)) all.push_back(asker_);
  meanwhile();  // first, so that whoever asks again at once comes behind those who waited
  for (const auto& one : all) send_error(one.who, one.request, problem);
}

}  // namespace bulwark
