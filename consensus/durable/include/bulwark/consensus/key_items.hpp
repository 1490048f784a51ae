// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/actors/packed.hpp"
#include "bulwark/consensus/core/key_collections.hpp"
#include "bulwark/supervision/services.hpp"

/// A collection holds any number of items under one key, ordered by their positions. See docs/collections.md.
namespace bulwark {

class keyed_actor_base;

/// Erases items in the background, from the lowest position on. Zero stands for no limit.
struct item_retention {
  std::uint64_t count_max = 0;
  std::chrono::milliseconds age_max{};  ///< The age counts from when the item was last written.
};

/// Selects a page of a collection. Both positions are inclusive, and follow the direction.
struct item_range {
  std::optional<std::int64_t> from{};  ///< For the next page, this is the `next` of the previous one.
  std::optional<std::int64_t> to{};
  bool descending = false;
  std::uint32_t limit = 100;  ///< The maximum number of items, 1 to 1000. A page also ends at about 1 MiB.
};
BULWARK_FIELDS(item_range)

template <class T>
struct stored_item {
  std::int64_t position = 0;
  T value{};
  std::chrono::sys_time<std::chrono::milliseconds> written{};
};

template <class T>
struct item_page {
  std::vector<stored_item<T>> items{};
  std::optional<std::int64_t> next{};  ///< This is empty on the last page.
  std::uint64_t total = 0;  ///< The size of the collection, without the changes of the current message.
};

// These give both templates a JSON representation.
template <class T>
void bulwark_knows_fields(const stored_item<T>*) {}
template <class T>
void bulwark_knows_fields(const item_page<T>*) {}

namespace detail {

template <class T>
later<item_page<T>> unpack_items(const later<item_page<packed>>& future) {
  const auto decode = [](const item_page<packed>& stored) -> caf::expected<item_page<T>> {
    item_page<T> page{.next = stored.next, .total = stored.total};
    for (const auto& [position, bytes, written] : stored.items) {
      auto value = read_result<T>(bytes);
      if (!value) return value.error();
      page.items.push_back({position, std::move(*value), written});
    }
    return page;
  };
  return future.then(decode).reads_only();
}

later<item_page<packed>> read_packed_items(const services& names, const std::string& service,
                                           const std::string& key, const std::string& collection,
                                           const item_range& range);

}  // namespace detail

/// The part of key_items that does not depend on the type of the items.
class key_items_base {
 public:
  /// Throws std::invalid_argument unless the name has 1 to 255 bytes, and the retention is at most 100 years.
  key_items_base(keyed_actor_base& owner, std::string name, std::optional<item_retention> retention);

  /// Erases the item at this position, if there is one.
  void erase(std::int64_t position) const { put_packed(position, {}); }
  /// Erases all items at once, and forgets the retention. Positions begin at 1 again.
  void clear() const;
  /// Returns the highest position that the collection has ever had, or 0.
  [[nodiscard]] std::int64_t last_position() const;

 protected:
  void put_packed(std::int64_t position, packed value) const;
  [[nodiscard]] std::int64_t next_position() const;
  later<item_page<packed>> read_packed(const item_range& range) const;

 private:
  keyed_actor_base* owner_;
  std::string name_;
  std::optional<item_retention> retention_;
};

/// Gives a keyed actor one of its collections. Changes are saved or rolled back together with kept(). Only
/// that actor may use this object.
template <class T>
class key_items : public key_items_base {
 public:
  using key_items_base::key_items_base;

  /// Adds an item after last_position(), and returns its position.
  std::int64_t append(const T& value) const {  // NOLINT(modernize-use-nodiscard)
    const auto position = next_position();
    put(position, value);
    return position;
  }
  /// Adds or replaces the item at this position.
  void put(std::int64_t position, const T& value) const { put_packed(position, pack(value)); }
  /// Yields a page, including the changes that are not saved yet.
  later<item_page<T>> read(const item_range& range = {}) const {
    return detail::unpack_items<T>(read_packed(range));
  }
};

/// Yields a page of a key's collection on any node, without activating its actor. It shows every change that
/// was acknowledged before the call. A collection that does not exist is empty.
template <class T>
later<item_page<T>> read_items(const services& names, const std::string& service, const std::string& key,
                               const std::string& collection, const item_range& range = {}) {
  return detail::unpack_items<T>(detail::read_packed_items(names, service, key, collection, range));
}

}  // namespace bulwark
