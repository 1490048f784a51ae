// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/record.hpp"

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
  std::free(item->value_);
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
  if (at > value_size_) std::fill(value_ + value_size_, value_ + at, '\0');
  bytes.copy(value_ + at, bytes.size());
  value_size_ = static_cast<std::uint32_t>(size);
}

}  // namespace bulwark::kv
