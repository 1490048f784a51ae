// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/keyspace.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/consensus/core/wire.hpp"
#include "bulwark/kv/core/keyspace_walk.hpp"
#include "saved_entry.hpp"

namespace bulwark::kv {

namespace {

/// FNV-1a, 64 bit.
class digest {
 public:
  void add(std::string_view data) {
    add(data.size());
    for (const char c : data) mix(static_cast<unsigned char>(c));
  }
  void add(std::uint64_t number) {
    for (int shift = 0; shift < 64; shift += 8) mix(number >> shift & 0xff);
  }
  /// Finished as in splitmix64, so that sums of digests do not cancel out.
  [[nodiscard]] std::uint64_t finish() const {
    auto x = state_;
    x = (x ^ x >> 30) * 0xbf58476d1ce4e5b9;
    x = (x ^ x >> 27) * 0x94d049bb133111eb;
    return x ^ x >> 31;
  }

 private:
  void mix(std::uint64_t byte) { state_ = (state_ ^ byte) * 0x100000001b3; }

  std::uint64_t state_ = 0xcbf29ce484222325;
};

std::uint64_t hash_of(std::string_view key) { return std::hash<std::string_view>{}(key); }

}  // namespace

const keyspace::table::iterator* keyspace::seek(std::string_view key, std::uint64_t hash) const {
  return index_.find(hash, [key](const auto& place) { return place->first == key; });
}

const keyspace::entry* keyspace::find(std::string_view key) const {
  const auto* found = seek(key, hash_of(key));
  return found ? &(*found)->second : nullptr;
}

void keyspace::prefetch(std::span<const std::string_view> keys) const {
  constexpr std::size_t line_bytes = 64, lines_max = 8;
  std::vector<std::uint64_t> hashes;
  hashes.reserve(keys.size());
  for (const auto key : keys) index_.prefetch(hashes.emplace_back(hash_of(key)));
  // Each step needs what the one before has fetched.
  std::vector<const table::value_type*> found;
  found.reserve(keys.size());
  for (const auto hash : hashes) {
    const auto* place = index_.find(hash, [](const auto&) { return true; });
    if (place) __builtin_prefetch(found.emplace_back(&**place));
  }
  for (const auto* one : found) {
    __builtin_prefetch(one->first.data());
    const auto& value = one->second.value;
    for (std::size_t at = 0; at < std::min(value.size(), lines_max * line_bytes); at += line_bytes)
      __builtin_prefetch(value.data() + at, 1);
  }
}

keyspace::entry& keyspace::touch(std::string_view key) {
  const auto hash = hash_of(key);
  const auto* found = seek(key, hash);
  auto* one = found ? &(*found)->second : nullptr;
  about_to_change(key, one);
  if (!one) {
    const auto made = entries_.emplace(key, entry{}).first;
    index_.insert(hash, made);
    bytes_ += key.size() + overhead_bytes;
    one = &made->second;
  }
  one->revision = ++revision_;
  return *one;
}

void keyspace::about_to_change(std::string_view key, const entry* old) {
  if (walks_.empty()) return;
  std::erase_if(walks_, [&](const auto& one) {
    const auto walk = one.lock();
    if (walk) walk->set_aside(key, old);
    return walk == nullptr;
  });
}

void keyspace::put(std::string_view key, std::string_view value) {
  auto& e = touch(key);
  bytes_ = bytes_ - e.value.size() + value.size();
  e.value.assign(value);
}

std::size_t keyspace::append(std::string_view key, std::string_view tail) {
  auto& e = touch(key);
  bytes_ += tail.size();
  e.value.append(tail);
  return e.value.size();
}

bool keyspace::erase(std::string_view key) {
  const auto hash = hash_of(key);
  const auto* found = seek(key, hash);
  if (!found) return false;
  const auto gone = *found;
  about_to_change(key, &gone->second);
  bytes_ -= gone->first.size() + gone->second.value.size() + overhead_bytes;
  index_.erase(hash, [gone](const auto& place) { return place == gone; });
  entries_.erase(gone);
  ++revision_;
  return true;
}

void keyspace::save(std::string& out) const {
  consensus::wire_writer writer{out};
  writer.put(revision_);
  writer.put(static_cast<std::uint64_t>(entries_.size()));
  for (const auto& [key, one] : entries_) put_entry(out, key, one);
}

std::uint64_t keyspace::saved_bytes() const {
  const auto keys_and_values = bytes_ - overhead_bytes * entries_.size();
  return 2 * sizeof(std::uint64_t) + keys_and_values + entry_frame_bytes() * entries_.size();
}

std::shared_ptr<keyspace_walk> keyspace::begin_walk() {
  auto walk = std::make_shared<keyspace_walk>(*this);
  walks_.push_back(walk);
  return walk;
}

void keyspace::begin_restore(std::uint64_t revision) {
  *this = {};
  revision_ = revision;
}

bool keyspace::restore_entry(std::string_view key, std::string_view value, std::uint64_t revision) {
  return restore_entry(key, {std::string{value}, revision});
}

bool keyspace::restore_entry(std::string_view key, entry saved) {
  if (!entries_.empty() && key <= entries_.rbegin()->first) return false;
  bytes_ += key.size() + saved.value.size() + overhead_bytes;
  index_.insert(hash_of(key), entries_.emplace_hint(entries_.end(), key, std::move(saved)));
  return true;
}

bool keyspace::restore(std::string_view saved) {
  consensus::wire_reader in{saved};
  keyspace made;
  std::uint64_t made_revision = 0, count = 0;
  if (!in.get(made_revision) || !in.get(count)) return false;
  made.begin_restore(made_revision);
  for (; count > 0; --count) {
    std::string_view key;
    entry one;
    if (!get_entry(in, saved_version, key, one) || !made.restore_entry(key, std::move(one))) return false;
  }
  if (!in.complete()) return false;
  *this = std::move(made);
  return true;
}

std::uint64_t keyspace::hash() const {
  digest whole;
  whole.add(revision_);
  std::uint64_t sum = whole.finish();
  for (const auto& [key, e] : entries_) {
    digest one;
    one.add(std::string_view{key});
    with_entry_fields(e, [&](const auto&... fields) { (one.add(fields), ...); });
    sum += one.finish();
  }
  return sum;
}

}  // namespace bulwark::kv
