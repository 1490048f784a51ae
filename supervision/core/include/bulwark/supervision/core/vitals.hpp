// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <cstddef>
#include <cstdint>
#include <variant>

namespace bulwark {

/// How a node feels, as it measures itself. It is told to the peers with every heartbeat.
struct vitals {
  std::uint32_t lag_us = 0;        ///< how late the actor that sends heartbeats came to its last one
  std::uint32_t cpu_permille = 0;  ///< of one core, since the heartbeat before: 2500 is two and a half cores
  std::uint64_t memory_kib = 0;    ///< resident
  std::uint32_t queue = 0;         ///< messages that wait for its main actors
  std::uint32_t mailbox_age_us = 0;  ///< for how long the oldest of these has waited

  friend bool operator==(const vitals&, const vitals&) = default;
};

/// What is watched of a node for anomalies.
enum class vital : std::uint8_t {
  round_trip,   ///< in microseconds, as its observer measures it
  lag,          ///< in microseconds
  cpu,          ///< in thousandths of a core
  memory,       ///< in KiB
  queue,        ///< in messages
  mailbox_age,  ///< in microseconds
};

/// All that heartbeats, the watch for anomalies and `status` need to know of a vital that nodes tell.
struct vital_field {
  vital which;
  std::variant<std::uint32_t vitals::*, std::uint64_t vitals::*> member;
  std::uint8_t since;  ///< the version of heartbeats that brought it
  const char* name;
  const char* unit;
  double resolution;  ///< differences below this do not matter
  const char* json_name;
  std::uint32_t json_divisor;  ///< 1: it is an integer there
  bool json_is_whole = false;  ///< rounded down

  [[nodiscard]] std::uint64_t of(const vitals& load) const {
    return std::visit([&](auto field) -> std::uint64_t { return load.*field; }, member);
  }
};

/// In the order of `vital` and of heartbeats. A new one goes to the end, with the next version.
inline constexpr auto vital_fields = std::to_array<vital_field>({
    {vital::lag, &vitals::lag_us, 2, "lag", "us", 2000, "lag_ms", 1000},
    {vital::cpu, &vitals::cpu_permille, 2, "cpu", "thousandths of a core", 100, "cpu", 1000},
    {vital::memory, &vitals::memory_kib, 2, "memory", "KiB", 16 * 1024, "memory_mib", 1024, true},
    {vital::queue, &vitals::queue, 2, "queue", "messages", 16, "queue", 1},
    {vital::mailbox_age, &vitals::mailbox_age_us, 3, "mailbox age", "us", 50'000, "mailbox_age_ms", 1000},
});

/// These, and the round trip.
inline constexpr std::size_t vital_count = vital_fields.size() + 1;

/// "round trip", "lag", ...
[[nodiscard]] const char* to_string(vital one) noexcept;

/// "us", "KiB", ...
[[nodiscard]] const char* unit_of(vital one) noexcept;

}  // namespace bulwark
