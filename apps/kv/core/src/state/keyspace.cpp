// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/keyspace.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "bulwark/kv/core/keyspace_walk.hpp"
#include "key_hash.hpp"
#include "saved_entry.hpp"
#include "undo_log.hpp"

namespace bulwark::kv {

namespace {

constexpr int cursor_bits = std::countr_zero(keyspace::cursor_end);

/// Reverses the lowest bits of a hash. In this order, the keys of one home bucket are adjacent for any number
/// of buckets.
std::uint64_t mirrored(std::uint64_t bits) {
  bits = std::byteswap(bits);
  bits = (bits & 0xf0f0f0f0f0f0f0f0) >> 4 | (bits & 0x0f0f0f0f0f0f0f0f) << 4;
  bits = (bits & 0xcccccccccccccccc) >> 2 | (bits & 0x3333333333333333) << 2;
  bits = (bits & 0xaaaaaaaaaaaaaaaa) >> 1 | (bits & 0x5555555555555555) << 1;
  return bits >> (64 - cursor_bits);
}

}  // namespace

keyspace& keyspace::operator=(keyspace&& other) noexcept {
  keyspace taken{std::move(other)};
  std::swap(it_, taken.it_);
  return *this;
}

keyspace::~keyspace() {
  for (decltype(it_.by_key)::place where; auto* item = it_.by_key.at(where); where = it_.by_key.after(where))
    record::destroy(item);
}

record* keyspace::seek(std::string_view key, std::uint64_t hash) const {
  const auto* found = it_.by_hash.find(hash, [key](const record* item) { return item->key() == key; });
  return found ? *found : nullptr;
}

const record* keyspace::look(std::string_view key) const { return seek(key, hash_of(key)); }

const keyspace::entry* keyspace::find(std::string_view key) const {
  const auto* item = look(key);
  return item ? &it_.copies.try_emplace(item, copy_of(*item)).first->second : nullptr;
}

void keyspace::prefetch(std::span<const std::string_view> keys) const {
  constexpr std::size_t value_lines_max = 8;
  std::vector<std::uint64_t> hashes;
  hashes.reserve(keys.size());
  for (const auto key : keys) it_.by_hash.prefetch(hashes.emplace_back(hash_of(key)));
  // Each step needs the memory that the previous step prefetched.
  std::vector<const record*> found;
  found.reserve(keys.size());
  for (const auto hash : hashes)
    if (const auto* place = it_.by_hash.find(hash, [](const auto&) { return true; }))
      prefetch_line(found.emplace_back(*place));
  for (const auto* item : found) {
    prefetch_line(item->key().data() + item->key().size());
    prefetch_lines(item->value(), value_lines_max);
  }
}

record& keyspace::add(std::string_view key, std::uint64_t hash) {
  auto* item = record::make(key);
  it_.by_key.insert(item);
  it_.by_hash.insert(hash, item);
  it_.bytes += key.size() + overhead_bytes;
  return *item;
}

record& keyspace::touch(std::string_view key) {
  const auto hash = hash_of(key);
  auto* found = seek(key, hash);
  about_to_change(key, found);
  auto& item = found ? *found : add(key, hash);
  item.revision_ = ++it_.revision;
  return item;
}

void keyspace::about_to_change(std::string_view key, const record* old) {
  if (!it_.copies.empty()) it_.copies.erase(old);
  if (it_.undo) it_.undo->remember(key, old);
  if (it_.walks.empty()) return;
  std::erase_if(it_.walks, [&](const auto& weak_walk) {
    const auto walk = weak_walk.lock();
    if (walk && walk->lacks(key)) {
      const auto copy = old ? copy_of(*old) : entry{};
      walk->set_aside(key, old ? &copy : nullptr);
    }
    return walk == nullptr;
  });
}

void keyspace::write(record& item, std::size_t at, std::string_view bytes, bool keeps_rest) {
  if (item.elements()) drop_value(item);
  const auto before = item.value().size();
  item.write(at, bytes, keeps_rest);
  it_.bytes = it_.bytes - before + item.value().size();
}

void keyspace::move_deadline(record& item, std::int64_t deadline) {
  if (item.deadline_ == deadline) return;
  if (item.deadline_ != 0) it_.by_deadline.erase(&item);
  item.deadline_ = deadline;
  if (deadline != 0) it_.by_deadline.insert(&item);
}

void keyspace::put(std::string_view key, std::string_view value, std::int64_t deadline) {
  auto& item = touch(key);
  write(item, 0, value, false);
  move_deadline(item, deadline);
}

std::size_t keyspace::append(std::string_view key, std::string_view tail) {
  auto& item = touch(key);
  write(item, item.value().size(), tail, false);
  return item.value().size();
}

std::size_t keyspace::overwrite(std::string_view key, std::size_t at, std::string_view bytes) {
  auto& item = touch(key);
  write(item, at, bytes, true);
  return item.value().size();
}

void keyspace::set_deadline(std::string_view key, std::int64_t deadline) {
  move_deadline(touch(key), deadline);
}

bool keyspace::erase(std::string_view key) {
  const auto hash = hash_of(key);
  auto* erased = seek(key, hash);
  if (!erased) return false;
  about_to_change(key, erased);
  drop_value(*erased);
  it_.bytes -= key.size() + overhead_bytes;
  move_deadline(*erased, 0);
  it_.by_hash.erase(hash, [erased](const record* item) { return item == erased; });
  it_.by_key.erase(erased);
  record::destroy(erased);
  ++it_.revision;
  return true;
}

void keyspace::clear() {
  each_from({}, [this](const record& item) {
    about_to_change(item.key(), &item);
    if (item.elements()) discard_elements(item);
    return true;
  });
  keyspace empty;
  empty.it_.walks = std::move(it_.walks);
  empty.it_.garbage = std::move(it_.garbage);
  empty.it_.dropped_streams = std::move(it_.dropped_streams);
  empty.it_.revision = it_.revision + size();
  empty.it_.is_extended = it_.is_extended;
  empty.it_.undo = it_.undo;
  *this = std::move(empty);
}

void keyspace::undo_changes() {
  auto& log = *std::exchange(it_.undo, nullptr);
  for (auto& [key, old] : log.old_entries) {
    if (!old) {
      erase(key);
      continue;
    }
    auto& item = touch(key);
    if (old->elements)
      hold(item, old->kind, *old->elements);
    else
      write(item, 0, old->value, false);
    move_deadline(item, old->deadline);
    item.revision_ = old->revision;
    old.reset();
  }
  it_.revision = log.revision;
}

void keyspace::swap(keyspace& other) noexcept {
  std::swap(it_, other.it_);
  for (const auto* keys : {this, &other})
    for (const auto& weak_walk : keys->it_.walks)
      if (const auto walk = weak_walk.lock()) walk->of_ = keys;
}

void keyspace::each_from(std::string_view from, const std::function<bool(const record&)>& visit) const {
  auto where = it_.by_key.seek([from](const record& item) { return item.key() < from; });
  while (it_.by_key.at(where) && visit(*it_.by_key.at(where))) where = it_.by_key.after(where);
}

std::uint64_t keyspace::scan(std::uint64_t cursor, std::size_t count,
                             std::vector<const record*>& found) const {
  if (size() == 0 || count == 0) return 0;
  const auto span = cursor_end / it_.by_hash.homes();
  std::vector<std::pair<std::uint64_t, const record*>> home;
  std::uint64_t last = 0;
  for (auto from = cursor / span * span; from < cursor_end; from += span) {
    home.clear();
    it_.by_hash.for_each_at(mirrored(from), [&](std::uint64_t hash, const record* item) {
      if (mirrored(hash) >= cursor) home.emplace_back(mirrored(hash), item);
    });
    std::ranges::sort(home, {}, [](const auto& keyed) {
      return std::pair{keyed.first, keyed.second->key()};
    });
    for (const auto& [position, item] : home) {
      if (count == 0 && position != last) return position;
      found.push_back(item);
      count -= count > 0 ? 1 : 0;
      last = position;
    }
  }
  return 0;
}

const record* keyspace::next_to_end(std::int64_t from) const {
  const auto* first = it_.by_deadline.at({});
  if (!first || first->deadline() >= from) return first;
  return it_.by_deadline.at(
      it_.by_deadline.seek([from](const record& item) { return item.has_ended(from); }));
}

std::size_t keyspace::ended(std::int64_t now) const {
  return it_.by_deadline.rank(
      it_.by_deadline.seek([now](const record& item) { return item.has_ended(now); }));
}

}  // namespace bulwark::kv
