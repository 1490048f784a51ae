// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/outbox_crashes.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/consensus/core/crash_policy.hpp"

namespace bulwark::consensus::keys {

namespace {

bool runs_application_code(const outgoing& entry) {
  return entry.kind == outgoing_kind::publication ||
         (entry.kind == outgoing_kind::message && !entry.service.starts_with("bulwark."));
}

/// Messages that were lost in the same crashes must not come back at the same moment.
duration delay_after_crashes(const outgoing& entry, std::uint8_t crashes) {
  if (crashes >= crash_policy::dead_letter_after) return duration::zero();
  const duration delay = std::chrono::milliseconds{crash_policy::delay_ms(crashes)};
  const auto percent = random_stream{entry.position.serial + crashes}.below(25);
  return delay + delay / 100 * static_cast<int>(percent);
}

}  // namespace

outbox_crashes::verdict outbox_crashes::before_attempt(outgoing& entry, const moment& current) {
  if (entry.dead_since_ms != 0) return {.ask_again_at = instant::max()};
  if (!runs_application_code(entry)) return {.may_send = true};
  if (!histories_.contains(entry.position)) {
    const std::uint8_t by_earlier_host = entry.position.token != current.saved.token ? 1 : 0;
    const auto crashes = std::max(entry.crashes, by_earlier_host);
    if (crashes == 0) return {.may_send = true};
    histories_[entry.position] = {crashes, current.now + delay_after_crashes(entry, crashes)};
  }
  auto& known = histories_.at(entry.position);
  if (known.crashes >= crash_policy::dead_letter_after) {
    entry.dead_since_ms = std::max<std::int64_t>(current.now_ms, 1);
    return {.ask_again_at = instant::max()};
  }
  if (current.now < known.not_before) return {.ask_again_at = known.not_before};
  if (known.crashes > 0 && known.counted_by == 0) {
    entry.crashes = known.crashes + 1;
    known.counted_by = current.next_serial;
  }
  return {known.counted_by <= current.saved.serial, current.now, known.crashes};
}

void outbox_crashes::after_failure(outgoing& entry, attempt_failure failure, instant now) {
  if (!runs_application_code(entry)) return;
  auto& known = histories_[entry.position];
  if (failure == attempt_failure::handled) known.crashes = 0;
  if (failure == attempt_failure::node_lost) {
    ++known.crashes;
    known.not_before = now + delay_after_crashes(entry, known.crashes);
  }
  known.counted_by = 0;
  entry.crashes = known.crashes;
}

void outbox_crashes::withdraw(outgoing& entry) {
  const auto known = histories_.find(entry.position);
  if (known != histories_.end() && std::exchange(known->second.counted_by, 0) != 0)
    entry.crashes = known->second.crashes;
}

}  // namespace bulwark::consensus::keys
