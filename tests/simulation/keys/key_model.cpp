// SPDX-License-Identifier: BSD-3-Clause
#include "key_model.hpp"

#include <algorithm>
#include <sstream>
#include <stdexcept>

namespace bulwark::consensus::keys::simulation {

void require(bool holds, const std::string& guarantee) {
  if (!holds) throw std::logic_error{"this does not hold: " + guarantee};
}

packed state_with(const key_log& log) {
  if (log.empty()) return {};
  return {"", (std::ranges::count(log, ' ') % 2 == 0 ? '0' : '1') + log};
}

key_log log_in(const packed& state) {
  auto log = state.bytes.empty() ? "" : state.bytes.substr(1);
  require(state == state_with(log), "a state is not a mixture of two");
  return log;
}

kept_key key_model::record_of(const std::string& key) const {
  const auto& keys = table_.kept.shards[shard_of(key)].keys;
  const auto found = keys.find(key);
  return found == keys.end() ? kept_key{} : found->second;
}

void key_model::check_growth(const std::string& key) {
  require(log_of(key).starts_with(logs_[key]), "no saved change is lost");
  logs_[key] = log_of(key);
  const auto record = record_of(key);
  for (const auto& entry : record.extension().outbox) saved_messages_.emplace(key, entry.position);
}

void key_model::check_reply(const std::string& key, const key_log& at_arrival, const key_log& shown) const {
  require(shown.starts_with(at_arrival), "a reply is not stale");
  require(log_of(key).starts_with(shown), "a reply shows only what is saved");
}

void key_model::check_index() const {
  key_table restored;
  restored.kept = table_.kept;
  require(restored.index() == table_.index(), "the index rows and counters match the records");
  for (const auto* rows : {&table_.kept.requests, &table_.kept.receipts}) {
    std::uint64_t total = 0;
    for (const auto& [id, record] : rows->entries)
      total += expiring_table<request_record>::weight(id, record);
    require(total == rows->bytes, "the size of the request records is counted");
  }
}

void key_model::check_end() const {
  check_index();
  struct place {
    std::string key;
    std::size_t position;
  };
  std::map<std::string, place> places;
  std::vector<std::string> marks;
  for (const auto& [key, log] : logs_) {
    require(record_of(key).extensions.empty() && record_of(key).alarms.empty(),
            "all work of " + key + " ends");
    std::istringstream words{log};
    for (std::string mark; words >> mark; marks.push_back(mark))
      require(places.insert({mark, {key, marks.size()}}).second, mark + " is applied once");
  }
  for (const auto& mark : forbidden_)
    require(!places.contains(mark), "the failed " + mark + " has no effect");
  for (const auto& [key, log] : prefixes_)
    require(log_of(key).starts_with(log), "a commit is atomic and isolated");
  for (const auto& [mark, receiver] : echoes_) {
    const bool is_dead = table_.kept.dead_reminders.contains(scoped_name(receiver, mark));
    require(places.contains(mark) == (places.contains(echo(mark)) || is_dead), mark + " has its consequence");
  }
  std::map<std::pair<std::string, std::string>, std::size_t> last_positions;
  for (const auto& mark : marks) {
    if (!echoes_.contains(mark) || echoes_.at(mark) == places.at(mark).key) continue;
    const auto& received = places.at(echo(mark));
    auto& last = last_positions[{places.at(mark).key, received.key}];
    require(std::exchange(last, received.position) <= received.position, "an outbox keeps its order");
  }
}

}  // namespace bulwark::consensus::keys::simulation
