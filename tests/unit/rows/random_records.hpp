// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>

#include "bulwark/actors/core/random.hpp"
#include "core/table/key_records.hpp"

namespace bulwark::consensus::keys {

/// Draws records that use every field, with names and times that are hard to keep in order.
struct random_records {
  bool chance(unsigned percent) { return random.below(100) < percent; }
  std::uint32_t number(std::uint32_t end) { return static_cast<std::uint32_t>(random.below(end)); }
  std::int64_t time() { return 100 * (std::int64_t{number(30)} - 10); }
  std::string text(std::uint32_t size_max) {
    std::string drawn(number(size_max + 1), '\0');
    for (auto& byte : drawn) byte = std::array{'\0', 'a', '\x7f', '\xff'}.at(number(4));
    return drawn;
  }
  std::string key() {
    return chance(1) ? std::string(key_bytes_max, '\xff') : text(3) + (chance(50) ? 'a' : '\0');
  }
  std::string request_id() {
    const auto owner = key();
    return chance(50) ? scoped_name(owner, text(1)) : receipt_name(owner, text(1));
  }
  packed value(std::uint32_t size_max = 20) { return {"s", text(size_max), random()}; }
  alarm reminder() { return {text(1), time(), static_cast<std::uint8_t>(number(5))}; }
  attempt_id attempt() { return {text(2), random(), random()}; }
  outgoing message() {
    return {outgoing_kind::job,   text(1), text(1), text(2),  value(), time(), -7, attempt(),
            {random(), random()}, text(3), 2,       number(2)};
  }

  /// The state is often similar to the earlier one, so that it is saved as a patch.
  kept_key record(const kept_key& before) {
    kept_key stored{.default_version = number(3)};
    if (chance(25)) return stored;
    if (chance(90)) stored.state = value(600);
    if (auto& state = stored.state.bytes; chance(80)) before.state.bytes.copy(state.data(), state.size());
    if (chance(20)) stored.alarms = before.alarms;
    while (chance(30)) stored.alarms.push_back(reminder());
    if (chance(10)) stored.answers.push_back({text(2), value()});
    stored.is_reminding = chance(10);
    stored.change_extension([&](key_extension& extension) {
      if (chance(15)) extension.prepared.push_back({attempt(), value(), {reminder()}, 1, {message()}});
      while (chance(20)) extension.outbox.push_back(message());
      extension.label = text(2);
      extension.retention_ms = number(2);
      if (chance(40)) extension.expires_ms = time();
    });
    return stored;
  }
  request_record request() {
    return chance(30) ? request_record{} : request_record{random(), value(), time(), {random(), random()}};
  }

  random_stream random;
};

}  // namespace bulwark::consensus::keys
