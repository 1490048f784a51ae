// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "bulwark/kv/core/machine.hpp"

namespace bulwark::kv {

const keyspace& store_state::database(std::uint8_t number) const {
  if (number == 0) return keys;
  static const keyspace unused;
  const auto found = other_databases.find(number);
  return found == other_databases.end() ? unused : found->second;
}

keyspace& store_state::writable_database(std::uint8_t number) {
  if (number == 0 && other_databases.empty()) return keys;
  auto& chosen = number == 0 ? keys : other_databases[number];
  chosen.extend();
  chosen.raise_revision(revision());
  return chosen;
}

std::uint64_t store_state::revision() const {
  std::uint64_t latest = 0;
  for_each_database(
      [&](std::uint8_t, const keyspace& content) { latest = std::max(latest, content.revision()); });
  return latest;
}

std::uint64_t store_state::bytes() const {
  std::uint64_t sum = 0;
  for_each_database([&](std::uint8_t, const keyspace& content) { sum += content.bytes(); });
  return sum;
}

bool store_state::has_deadlines() const {
  return keys.ending() > 0 ||
         std::ranges::any_of(other_databases, [](const auto& entry) { return entry.second.ending() > 0; });
}

void store_state::keep_large_replies() {
  std::string saved;
  sessions.save(saved);
  consensus::session_table enlarged{{.reply_bytes_max = 16u << 20}};
  if (enlarged.restore(saved)) sessions = std::move(enlarged);
}

}  // namespace bulwark::kv
