// SPDX-License-Identifier: BSD-3-Clause
#include "saved_machine.hpp"

#include <algorithm>
#include <limits>
#include <utility>

#include "bulwark/consensus/core/wire.hpp"
#include "saved_entry.hpp"

namespace bulwark::kv {

namespace {

std::string ahead_of(const keyspace& keys) {
  std::string ahead;
  consensus::wire_writer{ahead}.write(version_of(keys), keys.saved_bytes());
  return ahead;
}

void save_behind_keys(const store_state& of, std::string& out) {
  if (of.keys.is_extended()) {
    const auto& clock = of.clock;
    wire_writer{out}.write(clock.life, clock.epoch, static_cast<std::uint64_t>(clock.time),
                           static_cast<std::uint64_t>(clock.wall_ahead));
    of.settings->save(out);
    of.scripts.save(out);
    wire_writer{out}.put(of.messages);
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
  return into.sessions.restore(saved.substr(saved.size() - in.left()));
}

}  // namespace

machine_cursor::machine_cursor(store_state& of) : ahead_{ahead_of(of.keys)}, keys_{of.keys.begin_walk()} {
  save_behind_keys(of, rest_);
}

bool machine_cursor::next(std::size_t bytes_max, consensus::bytes& piece) {
  const auto take = [&](std::string& from, std::size_t at) {
    const auto size = std::min(bytes_max, from.size() - at);
    piece.append(from, at, size);
    bytes_max -= size;
    return size;
  };
  ahead_.erase(0, take(ahead_, 0));
  if (bytes_max > 0 && keys_) {
    const auto before = piece.size();
    if (!keys_->next(bytes_max, piece)) keys_.reset();
    bytes_max -= piece.size() - before;
  }
  if (!keys_) given_ += take(rest_, given_);
  return keys_ || given_ < rest_.size();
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
      good_ = version_ >= 1 && version_ <= extended_version;
      keys_bytes_ = std::numeric_limits<std::uint64_t>::max();
      return advance(has_sessions() ? part::size : part::beginning);
    case part::size: return in.get(keys_bytes_) && advance(part::beginning);
    case part::beginning: {
      std::uint64_t revision = 0;
      if (!in.get(revision) || !in.get(keys_)) return false;
      good_ = keys_bytes_ >= 2 * sizeof(std::uint64_t);
      keys_bytes_ -= 2 * sizeof(std::uint64_t);
      to_.replace_state(store_state());
      to_.state_.keys.begin_restore(revision);
      if (version_ >= extended_version) to_.state_.keys.extend();
      return advance(part::keys);
    }
    case part::keys:
      if (keys_ > 0) return read_key(from);
      good_ = !has_sessions() || keys_bytes_ == 0;
      return advance(part::rest);
    case part::rest: break;
  }
  if (has_sessions())
    rest_ += std::exchange(from, {});
  else
    good_ = from.empty();
  return false;
}

bool machine_restorer::read_key(std::string_view& from) {
  consensus::wire_reader in{from};
  std::string_view key;
  keyspace::entry entry;
  if (!get_entry(in, version_, key, entry)) {
    good_ = from.size() < keys_bytes_;
    return false;
  }
  const auto size = from.size() - in.left();
  good_ = size <= keys_bytes_ && is_valid_entry(entry) && to_.state_.keys.restore_entry(key, entry);
  keys_bytes_ -= std::min<std::uint64_t>(size, keys_bytes_);
  --keys_;
  from.remove_prefix(size);
  return true;
}

bool machine_restorer::finish() {
  if (!good_ || next_ != part::rest || !left_.empty()) return false;
  if (has_sessions() && !read_behind_keys(rest_, to_.state_)) return false;
  to_.publish();
  return true;
}

void machine::replace_state(store_state by) {
  dumps_.reset();
  state_ = std::move(by);
}

std::optional<consensus::bytes> machine::save() const {
  auto saved = ahead_of(state_.keys);
  state_.keys.save(saved);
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
  return true;
}

std::unique_ptr<consensus::state_cursor> machine::begin_save() {
  return std::make_unique<machine_cursor>(state_);
}

std::unique_ptr<consensus::state_restorer> machine::begin_restore() {
  return std::make_unique<machine_restorer>(*this);
}

}  // namespace bulwark::kv
