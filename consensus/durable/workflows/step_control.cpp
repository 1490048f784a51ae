// SPDX-License-Identifier: BSD-3-Clause
#include "step_control.hpp"

#include <map>
#include <mutex>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/abandoned_steps.hpp"

namespace bulwark::consensus::workflows {

namespace {

constexpr duration time_to_stop = std::chrono::seconds{1};

struct abandoned_step_list {
  std::mutex mutex;
  std::map<const step_control*, std::pair<instant, std::string>> since_and_description;
};

}  // namespace

void step_control::enter_function() { phase_ = phase::in_function; }

void step_control::leave_function() {
  if (phase_.exchange(phase::outside) != phase::abandoned) return;
  auto& list = process_local<abandoned_step_list>();
  const std::lock_guard guard{list.mutex};
  list.since_and_description.erase(this);
}

std::stop_token step_control::token() {
  is_token_in_use_ = true;
  return source_.get_token();
}

void step_control::abandon(std::string description) {
  request_stop();
  auto& list = process_local<abandoned_step_list>();
  const std::lock_guard guard{list.mutex};
  if (auto expected = phase::in_function; phase_.compare_exchange_strong(expected, phase::abandoned))
    list.since_and_description[this] = {steady_now(), std::move(description)};
}

abandoned_steps find_abandoned_steps() {
  auto& list = process_local<abandoned_step_list>();
  const std::lock_guard guard{list.mutex};
  const auto cutoff = steady_now() - time_to_stop;
  auto earliest = instant::max();
  abandoned_steps found;
  for (const auto& [control, step] : list.since_and_description) {
    if (step.first > cutoff) continue;
    ++found.count;
    if (step.first < earliest) std::tie(earliest, found.oldest) = step;
  }
  return found;
}

}  // namespace bulwark::consensus::workflows
