// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/record.hpp"
#include "src/types/collection.hpp"

#include <algorithm>
#include <cstdlib>
#include <new>

namespace bulwark::kv {

record* record::make(std::string_view key) {
  auto* item = new (::operator new(sizeof(record) + key.size())) record;
  item->key_size_ = static_cast<std::uint32_t>(key.size());
  key.copy(reinterpret_cast<char*>(item + 1), key.size());
  return item;
}

void record::destroy(record* item) {
  item->clear();
  item->~record();
  ::operator delete(item);
}

void record::write(std::size_t at, std::string_view bytes, bool keeps_rest) {
  const auto size = std::max<std::size_t>(at + bytes.size(), keeps_rest ? value_size_ : 0);
  if (size != value_size_) {
    // realloc() uses the spare room after the value, so appending rarely copies.
    auto* moved = static_cast<char*>(std::realloc(value_, std::max<std::size_t>(size, 1)));
    if (!moved) throw std::bad_alloc{};
    value_ = moved;
  }
  auto* const text = static_cast<char*>(value_);
  if (at > value_size_) std::fill(text + value_size_, text + at, '\0');
  bytes.copy(text + at, bytes.size());
  value_size_ = static_cast<std::uint32_t>(size);
}

void record::clear() {
  if (elements())
    delete elements();
  else
    std::free(value_);
  value_ = nullptr;
  value_size_ = 0;
  kind_ = 0;
}

void record::hold(value_kind kind, const collection& content) {
  value_ = new collection{content};
  kind_ = static_cast<std::uint32_t>(kind);
}

std::size_t record::value_bytes() const { return elements() ? elements()->bytes() : value_size_; }

}  // namespace bulwark::kv
