// SPDX-License-Identifier: BSD-3-Clause
#include "lease_watchdog.hpp"

#include <cerrno>
#include <csignal>
#include <system_error>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/consensus/core/lease_table.hpp"

namespace bulwark::consensus {

static_assert(holder_lease + lease_watchdog::grace < holder_silence);

lease_watchdog::lease_watchdog() {
  sigevent kill{};
  kill.sigev_notify = SIGEV_SIGNAL;
  kill.sigev_signo = SIGKILL;
  if (::timer_create(CLOCK_MONOTONIC, &kill, &timer_) != 0)
    throw std::system_error{errno, std::generic_category(),
                            "cannot create the lease timer of a keyed service"};
}

lease_watchdog::~lease_watchdog() { ::timer_delete(timer_); }

void lease_watchdog::extend(instant lease_end) {
  const std::lock_guard guard{mutex_};
  lease_end_ = lease_end;
  if (running_handlers_ > 0) set_timer();
}

bool lease_watchdog::enter(instant now) {
  const std::lock_guard guard{mutex_};
  if (now >= lease_end_) return false;
  if (++running_handlers_ == 1) set_timer();
  return true;
}

void lease_watchdog::leave() {
  const std::lock_guard guard{mutex_};
  if (--running_handlers_ == 0) set_timer();
}

bool lease_watchdog::is_overdue(instant now) {
  const std::lock_guard guard{mutex_};
  return running_handlers_ > 0 && now >= lease_end_;
}

void lease_watchdog::set_timer() {
  const auto kill_time = running_handlers_ > 0 ? (lease_end_ + grace).time_since_epoch() : duration::zero();
  const auto seconds = std::chrono::floor<std::chrono::seconds>(kill_time);
  const itimerspec once{.it_interval = {}, .it_value = {seconds.count(), (kill_time - seconds).count()}};
  const auto is_set = ::timer_settime(timer_, TIMER_ABSTIME, &once, nullptr) == 0;
  BULWARK_INVARIANT(is_set);
}

}  // namespace bulwark::consensus
