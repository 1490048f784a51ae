// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/keyspace.hpp"

#include <algorithm>
#include <bit>
#include <utility>

#include "bulwark/kv/core/keyspace_walk.hpp"
#include "key_hash.hpp"
#include "saved_entry.hpp"

namespace bulwark::kv {

namespace {

constexpr int cursor_bits = std::countr_zero(keyspace::cursor_end);

/// The lowest bits of a hash, read backwards: so all of one home stand together, however many homes there
/// are.
std::uint64_t mirrored(std::uint64_t bits) {
  bits = __builtin_bswap64(bits);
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
  for (decltype(it_.by_key)::place where; auto* one = it_.by_key.at(where); where = it_.by_key.after(where))
    record::destroy(one);
}

record* keyspace::seek(std::string_view key, std::uint64_t hash) const {
  const auto* found = it_.by_hash.find(hash, [key](const record* one) { return one->key() == key; });
  return found ? *found : nullptr;
}

const record* keyspace::look(std::string_view key) const { return seek(key, hash_of(key)); }

const keyspace::entry* keyspace::find(std::string_view key) const {
  const auto* one = look(key);
  return one ? &it_.copies.try_emplace(one, copy_of(*one)).first->second : nullptr;
}

void keyspace::prefetch(std::span<const std::string_view> keys) const {
  constexpr std::size_t value_lines_max = 8;
  std::vector<std::uint64_t> hashes;
  hashes.reserve(keys.size());
  for (const auto key : keys) it_.by_hash.prefetch(hashes.emplace_back(hash_of(key)));
  // Each step needs what the one before has fetched.
  std::vector<const record*> found;
  found.reserve(keys.size());
  for (const auto hash : hashes)
    if (const auto* place = it_.by_hash.find(hash, [](const auto&) { return true; }))
      prefetch_line(found.emplace_back(*place));
  for (const auto* one : found) {
    prefetch_line(one->key().data() + one->key().size());
    prefetch_lines(one->value(), value_lines_max);
  }
}

record& keyspace::add(std::string_view key, std::uint64_t hash) {
  auto* one = record::make(key);
  it_.by_key.insert(one);
  it_.by_hash.insert(hash, one);
  it_.bytes += key.size() + overhead_bytes;
  return *one;
}

record& keyspace::touch(std::string_view key) {
  const auto hash = hash_of(key);
  auto* found = seek(key, hash);
  about_to_change(key, found);
  auto& one = found ? *found : add(key, hash);
  one.revision_ = ++it_.revision;
  return one;
}

void keyspace::about_to_change(std::string_view key, const record* old) {
  if (!it_.copies.empty()) it_.copies.erase(old);
  if (it_.walks.empty()) return;
  std::erase_if(it_.walks, [&](const auto& one) {
    const auto walk = one.lock();
    if (walk && walk->lacks(key)) {
      const auto copy = old ? copy_of(*old) : entry{};
      walk->set_aside(key, old ? &copy : nullptr);
    }
    return walk == nullptr;
  });
}

void keyspace::write(record& one, std::size_t at, std::string_view bytes, bool keeps_rest) {
  const auto before = one.value().size();
  one.write(at, bytes, keeps_rest);
  it_.bytes = it_.bytes - before + one.value().size();
}

void keyspace::move_deadline(record& one, std::int64_t deadline) {
  if (one.deadline_ == deadline) return;
  if (one.deadline_ != 0) it_.by_deadline.erase(&one);
  one.deadline_ = deadline;
  if (deadline != 0) it_.by_deadline.insert(&one);
}

void keyspace::put(std::string_view key, std::string_view value, std::int64_t deadline) {
  auto& one = touch(key);
  write(one, 0, value, false);
  move_deadline(one, deadline);
}

std::size_t keyspace::append(std::string_view key, std::string_view tail) {
  auto& one = touch(key);
  write(one, one.value().size(), tail, false);
  return one.value().size();
}

std::size_t keyspace::overwrite(std::string_view key, std::size_t at, std::string_view bytes) {
  auto& one = touch(key);
  write(one, at, bytes, true);
  return one.value().size();
}

void keyspace::set_deadline(std::string_view key, std::int64_t deadline) {
  move_deadline(touch(key), deadline);
}

bool keyspace::erase(std::string_view key) {
  const auto hash = hash_of(key);
  auto* gone = seek(key, hash);
  if (!gone) return false;
  about_to_change(key, gone);
  it_.bytes -= key.size() + gone->value().size() + overhead_bytes;
  move_deadline(*gone, 0);
  it_.by_hash.erase(hash, [gone](const record* one) { return one == gone; });
  it_.by_key.erase(gone);
  record::destroy(gone);
  ++it_.revision;
  return true;
}

void keyspace::clear() {
  if (!it_.walks.empty())
    each_from({}, [this](const record& one) { return about_to_change(one.key(), &one), true; });
  keyspace empty;
  empty.it_.walks = std::move(it_.walks);
  empty.it_.revision = it_.revision + size();
  empty.it_.is_extended = it_.is_extended;
  *this = std::move(empty);
}

void keyspace::each_from(std::string_view from, const std::function<bool(const record&)>& what) const {
  auto where = it_.by_key.seek([from](const record& one) { return one.key() < from; });
  while (it_.by_key.at(where) && what(*it_.by_key.at(where))) where = it_.by_key.after(where);
}

std::uint64_t keyspace::scan(std::uint64_t cursor, std::size_t count,
                             std::vector<const record*>& found) const {
  if (size() == 0 || count == 0) return 0;
  const auto span = cursor_end / it_.by_hash.homes();
  std::vector<std::pair<std::uint64_t, const record*>> home;
  std::uint64_t last = 0;
  for (auto from = cursor / span * span; from < cursor_end; from += span) {
    home.clear();
    it_.by_hash.for_each_at(mirrored(from), [&](std::uint64_t hash, const record* one) {
      if (mirrored(hash) >= cursor) home.emplace_back(mirrored(hash), one);
    });
    std::ranges::sort(home, {}, [](const auto& one) { return std::pair{one.first, one.second->key()}; });
    for (const auto& [its, one] : home) {
      if (count == 0 && its != last) return its;
      found.push_back(one);
      count -= count > 0 ? 1 : 0;
      last = its;
    }
  }
  return 0;
}

const record* keyspace::next_to_end(std::int64_t from) const {
  const auto* first = it_.by_deadline.at({});
  if (!first || first->deadline() >= from) return first;
  return it_.by_deadline.at(it_.by_deadline.seek([from](const record& one) { return one.has_ended(from); }));
}

std::size_t keyspace::ended(std::int64_t now) const {
  return it_.by_deadline.rank(it_.by_deadline.seek([now](const record& one) { return one.has_ended(now); }));
}

}  // namespace bulwark::kv
