// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/key_items.hpp"

#include <algorithm>
#include <limits>

#include "bulwark/consensus/keyed_actor.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "core/data/collection_rules.hpp"
#include "host_messages.hpp"
#include "lease/lease_holder.hpp"
#include "table_reads.hpp"

namespace bulwark {

namespace {

using consensus::key_data::element_page, consensus::key_data::read_elements;
using consensus::keys::collection_kind, consensus::keys::element_write;
using unsaved_items = std::map<std::int64_t, element_write>;

void require_collection_name(const std::string& name) {
  if (const auto problem = consensus::keys::check_collection_name(name); !problem.empty())
    throw std::invalid_argument{problem};
}

read_elements query_for_items(const std::string& key, const std::string& name, const item_range& range) {
  require_collection_name(name);
  consensus::keys::require_page_size(range.limit);
  read_elements query{.key = key, .name = name, .is_descending = range.descending, .count = range.limit};
  query.lowest = (range.descending ? range.to : range.from).value_or(query.lowest);
  query.highest = (range.descending ? range.from : range.to).value_or(query.highest);
  return query;
}

/// Lays the unsaved changes over a page from the table, and keeps `limit` items.
item_page<packed> page_of_items(read_elements query, std::uint32_t limit, element_page stored,
                                unsaved_items unsaved) {
  item_page<packed> page{.total = stored.collections.empty() ? 0 : stored.collections.front().count};
  if (stored.has_more) {
    const auto end = stored.elements.back().position;
    (query.is_descending ? query.lowest : query.highest) = end;
    page.next = query.is_descending ? end - 1 : end + 1;
  }
  for (auto& element : stored.elements)
    unsaved.emplace(element.position,
                    element_write{.value = std::move(element.value), .stored_ms = element.stored_ms});
  for (auto& [position, element] : unsaved)
    if (query.lowest <= position && position <= query.highest && !element.value.form.empty())
      page.items.push_back(
          {position, std::move(element.value),
           std::chrono::sys_time<std::chrono::milliseconds>{std::chrono::milliseconds{element.stored_ms}}});
  if (query.is_descending) std::ranges::reverse(page.items);
  if (page.items.size() <= limit) return page;
  page.next = page.items[limit].position;
  page.items.resize(limit);
  return page;
}

/// `own` are the changes of the current turn.
later<item_page<packed>> read_visible_items(const caf::actor& table, read_elements query,
                                            consensus::keys::visible_collection visible, unsaved_items own) {
  own.merge(visible.writes);
  const auto limit = query.count;
  // The erased items must not make the page short.
  query.count += static_cast<std::uint32_t>(
      std::ranges::count_if(own, [](const auto& entry) { return entry.second.value.form.empty(); }));
  query.generation = visible.header.generation;
  const auto finish = [=, header = visible.header](element_page stored) {
    learn_schemas(stored.schemas);
    stored.collections = {header};
    return page_of_items(query, limit, std::move(stored), own);
  };
  if (query.generation == 0) return finish({});
  return consensus::keys::read_table(table, query).then(finish);
}

}  // namespace

consensus::keys::collection_edit& keyed_actor_base::edit_of(collection_kind kind, const std::string& name) {
  const auto found =
      std::ranges::find_if(edits_, [&](const auto& edit) { return edit.kind == kind && edit.name == name; });
  return found != edits_.end() ? *found : edits_.emplace_back(consensus::keys::collection_edit{kind, name});
}

void keyed_actor_base::erase_file(const std::string& name) {
  edit_of(collection_kind::file, name).is_cleared = true;
}

key_items_base::key_items_base(keyed_actor_base& owner, std::string name,
                               std::optional<item_retention> retention)
    : owner_{&owner}, name_{std::move(name)}, retention_{retention} {
  require_collection_name(name_);
  if (retention && (retention->age_max.count() < 0 || retention->age_max > std::chrono::years{100}))
    throw std::invalid_argument{"item_retention::age_max is out of range; expected 0 to 100 years"};
}

void key_items_base::clear() const {
  owner_->edit_of(collection_kind::items, name_) = {collection_kind::items, name_, true};
  owner_->start_.last_positions.erase(name_);
}

std::int64_t key_items_base::last_position() const {
  const auto& known = owner_->start_.last_positions;
  const auto found = known.find(name_);
  return found == known.end() ? 0 : found->second;
}

std::int64_t key_items_base::next_position() const {
  if (last_position() == std::numeric_limits<std::int64_t>::max())
    throw std::overflow_error{"the collection " + name_ + " has no position left after its last"};
  return last_position() + 1;
}

void key_items_base::put_packed(std::int64_t position, packed value) const {
  if (!value.form.empty() && position > last_position()) owner_->start_.last_positions[name_] = position;
  auto& edit = owner_->edit_of(collection_kind::items, name_);
  edit.elements[position] = std::move(value);
  edit.last = last_position();
  if (retention_) edit.retention = {retention_->count_max, retention_->age_max.count()};
}

later<item_page<packed>> key_items_base::read_packed(const item_range& range) const {
  const auto read = [owner = owner_, name = name_, range]() -> later<item_page<packed>> {
    read_elements query;
    try {
      query = query_for_items(owner->key(), name, range);
    } catch (const std::invalid_argument& problem) {
      return caf::make_error(caf::sec::invalid_argument, std::string{problem.what()});
    }
    unsaved_items own;
    bool is_cleared = owner->is_erased_;
    for (const auto& edit : owner->edits_) {
      if (edit.kind != collection_kind::items || edit.name != name) continue;
      is_cleared = is_cleared || edit.is_cleared;
      const auto now_ms = consensus::time_of_day_ms(owner->home_system());
      for (const auto& [position, value] : edit.elements)
        own[position] = {.value = value, .stored_ms = now_ms};
    }
    const auto go_on = std::bind_front(read_visible_items, owner->start_.table, query);
    if (is_cleared) return go_on(consensus::keys::visible_collection{}, own);
    return ask(caf::actor_cast<caf::actor>(owner->start_.host), consensus::keys::table_read_timeout,
               consensus::keys::collection_request{owner->key(), name})
        .reads_only()
        .then([go_on, own](consensus::keys::visible_collection visible) {
          return go_on(std::move(visible), own);
        });
  };
  return later<done>{done{}}.reads_only().then(read).reads_only();
}

later<item_page<packed>> detail::read_packed_items(const services& names, const std::string& service,
                                                   const std::string& key, const std::string& collection,
                                                   const item_range& range) {
  const auto read = [=](const consensus::keys::service_table& found) {
    const auto query = query_for_items(key, collection, range);
    return consensus::keys::read_settled_elements(found.table, query).then([query](element_page stored) {
      return page_of_items(query, query.count, std::move(stored), {});
    });
  };
  return consensus::keys::with_service(names, service, "a collection", read).reads_only();
}

}  // namespace bulwark
