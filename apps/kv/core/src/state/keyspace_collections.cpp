// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/keyspace.hpp"
#include "key_hash.hpp"
#include "src/types/collection.hpp"

// This file stores collections in a keyspace, and frees them in pieces.
namespace bulwark::kv {

namespace {

/// Freeing this much takes about a millisecond.
constexpr std::size_t freed_bytes_per_step = 8u << 20;
/// Further collections are freed immediately, so garbage cannot accumulate.
constexpr std::size_t garbage_collections_max = 16;

}  // namespace

void keyspace::hold(record& item, value_kind kind, const collection& elements) {
  drop_value(item);
  item.hold(kind, elements);
  it_.bytes += elements.bytes();
}

void keyspace::drop_value(record& item) {
  it_.bytes -= item.value_bytes();
  if (item.elements()) discard_elements(item);
  item.clear();
}

void keyspace::discard_elements(const record& item) {
  if (item.kind() == value_kind::stream) it_.dropped_streams.emplace_back(item.key());
  if (item.value_bytes() > freed_bytes_per_step && it_.garbage.size() < garbage_collections_max)
    it_.garbage.push_back(std::make_shared<collection>(*item.elements()));
}

void keyspace::free_some_garbage() {
  if (!has_garbage()) return;
  auto& garbage = *it_.garbage.back();
  const auto steps = garbage.bytes() / freed_bytes_per_step + 1;
  for (auto* elements : {&garbage.ordered, &garbage.index})
    elements->erase({0, elements->size() / steps + 1});
  if (garbage.empty()) it_.garbage.pop_back();
}

void keyspace::put_collection(std::string_view key, value_kind kind, const collection& elements,
                              std::int64_t deadline) {
  auto& item = touch(key);
  hold(item, kind, elements);
  move_deadline(item, deadline);
}

void keyspace::edit(std::string_view key, value_kind kind, const std::function<bool(collection&)>& change) {
  auto* item = seek(key, hash_of(key));
  if (!item) {
    collection created;
    if (change(created) && !created.empty()) put_collection(key, kind, created);
    return;
  }
  about_to_change(key, item);
  auto& elements = item->own_elements();
  const auto before = elements.bytes();
  if (change(elements)) item->revision_ = ++it_.revision;
  it_.bytes = it_.bytes - before + elements.bytes();
  if (elements.empty()) erase(key);
}

}  // namespace bulwark::kv
