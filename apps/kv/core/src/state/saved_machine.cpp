// SPDX-License-Identifier: BSD-3-Clause
#include "saved_machine.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "bulwark/consensus/core/wire.hpp"
#include "saved_entry.hpp"

namespace bulwark::kv {

namespace {

/// The first byte is the version before database 0, and the number before any other database.
std::string ahead_of(const store_state& state, std::uint8_t database) {
  const auto version = state.settings->is_typed ? typed_version : version_of(state.keys);
  std::string ahead;
  wire_writer{ahead}.write(database == 0 ? version : database, state.database(database).saved_bytes());
  return ahead;
}

void save_behind_keys(const store_state& of, std::string& out) {
  if (of.settings->is_typed) out += '\0';  // No further database follows.
  if (of.keys.is_extended()) {
    const auto& clock = of.clock;
    wire_writer{out}.write(clock.life, clock.epoch, static_cast<std::uint64_t>(clock.time),
                           static_cast<std::uint64_t>(clock.wall_ahead));
    of.settings->save(out);
    of.scripts.save(out);
    wire_writer{out}.put(of.messages);
  }
  if (of.settings->is_typed) {
    wire_writer{out}.put(of.batches);
    of.answers.save(out);
  }
  of.sessions.save(out);
}

bool read_behind_keys(std::string_view saved, store_state& into) {
  constexpr std::int64_t time_max = std::int64_t{1} << 51;
  wire_reader in{saved};
  if (into.keys.is_extended()) {
    auto& clock = into.clock;
    in.read(clock.life, clock.epoch);
    clock.time = static_cast<std::int64_t>(in.take<std::uint64_t>());
    clock.wall_ahead = static_cast<std::int64_t>(in.take<std::uint64_t>());
    in.require(clock.time >= 0 && clock.time < time_max && clock.wall_ahead > -time_max &&
               clock.wall_ahead < time_max);
    auto settings = store_settings::read(in);
    if (!settings || !into.scripts.read(in)) return false;
    in.read(into.messages);
    if (!in.good()) return false;
    into.settings = std::make_shared<const store_settings>(*std::move(settings));
  }
  if (into.settings->is_typed) {
    if (!in.get(into.batches) || !into.answers.read(in)) return false;
    into.keep_large_replies();
  }
  return into.sessions.restore(saved.substr(saved.size() - in.left()));
}

}  // namespace

machine_cursor::machine_cursor(const store_state& of) {
  of.for_each_database([&](std::uint8_t number, const keyspace& keys) {
    databases_.push_back({ahead_of(of, number), keys.begin_walk()});
  });
  save_behind_keys(of, rest_);
}

bool machine_cursor::next(std::size_t bytes_max, consensus::bytes& piece) {
  const auto take = [&](std::string& from, std::size_t at) {
    const auto size = std::min(bytes_max, from.size() - at);
    piece.append(from, at, size);
    bytes_max -= size;
    return size;
  };
  if (!databases_.empty()) {
    auto& [ahead, keys] = databases_.front();
    ahead.erase(0, take(ahead, 0));
    const auto before = piece.size();
    if (bytes_max > 0 && !keys->next(bytes_max, piece)) databases_.pop_front();
    bytes_max -= piece.size() - before;
  }
  if (databases_.empty()) given_ += take(rest_, given_);
  return !databases_.empty() || given_ < rest_.size();
}

keyspace& machine_restorer::current_database() {
  return database_ == 0 ? to_.state_.keys : to_.state_.other_databases[database_];
}

bool machine_restorer::take(std::string_view piece) {
  if (!good_) return false;
  left_ += piece;
  std::string_view from{left_};
  while (good_ && read(from)) continue;
  left_.erase(0, left_.size() - from.size());
  return good_;
}

bool machine_restorer::read(std::string_view& from) {
  consensus::wire_reader in{from};
  const auto advance = [&](part to) {
    next_ = to;
    from.remove_prefix(from.size() - in.left());
    return true;
  };
  switch (next_) {
    case part::version:
      if (!in.get(version_)) return false;
      good_ = version_ >= 1 && version_ <= typed_version;
      keys_bytes_ = std::numeric_limits<std::uint64_t>::max();
      return advance(has_sessions() ? part::size : part::beginning);
    case part::size: return in.get(keys_bytes_) && advance(part::beginning);
    case part::beginning: {
      std::uint64_t revision = 0;
      if (!in.get(revision) || !in.get(keys_)) return false;
      good_ = keys_bytes_ >= 2 * sizeof(std::uint64_t);
      keys_bytes_ -= 2 * sizeof(std::uint64_t);
      if (database_ == 0) to_.replace_state(store_state());
      current_database().begin_restore(revision);
      if (version_ >= extended_version) current_database().extend();
      return advance(part::keys);
    }
    case part::keys:
      if (keys_ > 0) return read_key(from);
      good_ = !has_sessions() || keys_bytes_ == 0;
      return advance(version_ >= typed_version ? part::next_database : part::rest);
    case part::next_database: {
      const auto previous = database_;
      if (!in.get(database_)) return false;
      good_ = database_ == 0 || (database_ > previous && database_ < database_count);
      return advance(database_ == 0 ? part::rest : part::size);
    }
    case part::rest: break;
  }
  if (has_sessions())
    rest_ += std::exchange(from, {});
  else
    good_ = from.empty();
  return false;
}

bool machine_restorer::read_key(std::string_view& from) {
  const auto before = from.size();
  const auto result = entries_.read(from, current_database());
  if (result == entry_restorer::result::needs_input) {
    good_ = from.size() < keys_bytes_;
    return false;
  }
  const auto size = before - from.size();
  const bool is_allowed = result == entry_restorer::result::has_restored_key || version_ >= typed_version;
  good_ = size <= keys_bytes_ && result != entry_restorer::result::invalid && is_allowed;
  keys_bytes_ -= std::min<std::uint64_t>(size, keys_bytes_);
  if (result == entry_restorer::result::has_restored_key) --keys_;
  return true;
}

bool machine_restorer::finish() {
  if (!good_ || next_ != part::rest || !left_.empty()) return false;
  if (has_sessions() && !read_behind_keys(rest_, to_.state_)) return false;
  if (to_.state_.settings->is_typed != (version_ >= typed_version)) return false;
  to_.publish();
  if (to_.around_.on_ready) to_.around_.on_ready({.includes_all = true});
  return true;
}

void machine::replace_state(store_state by) {
  dumps_.reset();
  state_ = std::move(by);
}

std::optional<consensus::bytes> machine::save() const {
  consensus::bytes saved;
  state_.for_each_database([&](std::uint8_t number, const keyspace& keys) {
    saved += ahead_of(state_, number);
    keys.save(saved);
  });
  save_behind_keys(state_, saved);
  return saved;
}

bool machine::restore(std::string_view saved) {
  constexpr std::size_t piece_bytes = 1u << 20;  // the restorer copies each
  machine made;
  machine_restorer restorer{made};
  for (std::size_t at = 0; at < saved.size(); at += piece_bytes)
    if (!restorer.take(saved.substr(at, piece_bytes))) return false;
  if (!restorer.finish()) return false;
  replace_state(std::move(made.state_));
  publish();
  if (around_.on_ready) around_.on_ready({.includes_all = true});
  return true;
}

std::unique_ptr<consensus::state_cursor> machine::begin_save() {
  return std::make_unique<machine_cursor>(state_);
}

std::unique_ptr<consensus::state_restorer> machine::begin_restore() {
  return std::make_unique<machine_restorer>(*this);
}

}  // namespace bulwark::kv
