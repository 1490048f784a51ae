// SPDX-License-Identifier: BSD-3-Clause
// This file saves, restores and hashes a keyspace.
#include <utility>

#include "bulwark/kv/core/keyspace.hpp"
#include "bulwark/kv/core/keyspace_walk.hpp"
#include "entry_restorer.hpp"
#include "key_hash.hpp"
#include "saved_entry.hpp"

namespace bulwark::kv {

namespace {

/// Computes the 64-bit FNV-1a hash.
class digest {
 public:
  void add(std::string_view data) {
    add(data.size());
    for (const char c : data) mix(static_cast<unsigned char>(c));
  }
  void add(std::uint64_t number) {
    for (int shift = 0; shift < 64; shift += 8) mix(number >> shift & 0xff);
  }
  /// Applies the finalizer of splitmix64, so that sums of digests do not cancel out.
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

}  // namespace

void keyspace::save(std::string& out) const {
  keyspace_walk walk{*this};
  while (walk.next(1u << 16, out)) continue;
}

std::uint64_t keyspace::saved_bytes() const {
  const auto keys_and_values = bytes() - overhead_bytes * size();
  return 2 * sizeof(std::uint64_t) + keys_and_values + entry_frame_bytes(version_of(*this)) * size();
}

std::shared_ptr<keyspace_walk> keyspace::begin_walk() const {
  auto walk = std::make_shared<keyspace_walk>(*this);
  it_.walks.push_back(walk);
  return walk;
}

void keyspace::begin_restore(std::uint64_t revision) {
  *this = {};
  it_.revision = revision;
}

bool keyspace::restore_entry(std::string_view key, std::string_view value, std::uint64_t revision) {
  return restore_entry(key, {std::string{value}, revision});
}

bool keyspace::restore_entry(std::string_view key, const entry& saved) {
  if (size() > 0 && key <= it_.by_key.last()->key()) return false;
  auto& item = add(key, hash_of(key));
  if (saved.elements)
    hold(item, saved.kind, *saved.elements);
  else
    write(item, 0, saved.value, false);
  item.revision_ = saved.revision;
  move_deadline(item, saved.deadline);
  return true;
}

bool keyspace::restore(std::string_view saved) {
  wire_reader in{saved};
  keyspace restored;
  std::uint64_t count = 0;
  if (!in.read(restored.it_.revision, count)) return false;
  restored.it_.is_extended = is_extended();
  auto rest = saved.substr(saved.size() - in.left());
  for (entry_restorer entries; count > 0;) {
    const auto result = entries.read(rest, restored);
    if (result == entry_restorer::result::has_restored_key)
      --count;
    else if (result != entry_restorer::result::has_progressed)
      return false;
  }
  if (!rest.empty()) return false;
  *this = std::move(restored);
  return true;
}

std::uint64_t keyspace::hash() const {
  digest whole;
  whole.add(revision());
  std::uint64_t sum = whole.finish();
  each_from({}, [&](const record& item) {
    digest item_digest;
    item_digest.add(item.key());
    item_digest.add(item.value());
    item_digest.add(item.revision());
    if (item.deadline() != 0) item_digest.add(static_cast<std::uint64_t>(item.deadline()));
    if (const auto* elements = item.elements()) {
      item_digest.add(static_cast<std::uint64_t>(item.kind()));
      for (const auto* sequence : {&elements->ordered, &elements->index})
        for (const auto element : sequence->all()) item_digest.add(element);
    }
    sum += item_digest.finish();
    return true;
  });
  return sum;
}

}  // namespace bulwark::kv
