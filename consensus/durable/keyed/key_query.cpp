// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/key_query.hpp"

#include <algorithm>
#include <numeric>
#include <set>

#include "core/data/query_plan.hpp"
#include "field_text.hpp"
#include "table_reads.hpp"

namespace bulwark::consensus::keys {

namespace {

using bulwark::detail::key_condition, bulwark::detail::untyped_query;
using key_data::find_entries, key_data::found_entries;

/// A name that a user has typed is the field's current one, which only the program's indexes know.
indexed_field field_in_query(const declared_data& service, const field_reference& field) {
  for (const auto& index : service.indexes)
    for (const auto& indexed : index.fields)
      if (field.state == 0 && indexed.name == field.name) return indexed;
  if (!service.schema) throw std::invalid_argument{"the keyed service " + service.service + " has no state"};
  return resolve_field(*service.schema, field);
}

std::string encode_condition(const indexed_field& field, const key_condition& condition) {
  if (condition.text) return encode_typed_value(field, *condition.text);
  if (condition.value.form.empty()) return std::string{null_value};
  const auto schema = schema_of(condition.value);
  const auto given = locate_field(schema->root(), {});
  const auto values = values_of(given, schema->root(), condition.value.bytes);
  if (!has_same_encoding(given, field) || !values || values->size() != 1)
    throw std::invalid_argument{"the query compares " + field.name + " with a " + given.type + "; expected " +
                                field.type};
  return values->front();
}

/// A bound that was rounded down selects the same keys with this comparison.
comparison for_rounded_bound(const indexed_field& field, comparison compares) {
  if (compares == comparison::equal)
    throw std::invalid_argument{field.name + ": the time is finer than the unit of the field"};
  return compares == comparison::at_least || compares == comparison::above ? comparison::above
                                                                           : comparison::at_most;
}

/// Each search goes on from the cursor, so only the index of the cursor can serve.
std::vector<query_plan> plans_for(const declared_data& service, const untyped_query& query) {
  query_shape shape;
  for (const auto& condition : query.conditions) {
    auto field = field_in_query(service, condition.field);
    auto value = encode_condition(field, condition);
    auto compares = static_cast<comparison>(condition.compares);
    if (condition.text && is_between_ticks(field, *condition.text))
      compares = for_rounded_bound(field, compares);
    shape.conditions.push_back({std::move(field), compares, std::move(value)});
  }
  if (query.order) shape.order = field_in_query(service, *query.order);
  auto plans = plan_query(service.indexes, shape, service.schema ? service.schema->root().type : "");
  for (auto& plan : plans)
    if (!query.after_key.empty()) plan.range = range_after(plan.range, plan.prefix + query.after_key, false);
  if (query.after.empty()) return plans;

  const auto row = decode_cursor(query.after);
  std::erase_if(plans, [&](const query_plan& plan) { return !row.starts_with(plan.prefix); });
  if (plans.empty())
    throw std::invalid_argument{
        "the cursor belongs to another query or to a removed index; begin again without it"};
  plans.front().range = range_after(plans.front().range, row, query.is_descending);
  return plans;
}

/// A transaction is acknowledged before its keys have saved the commit. So a search is repeated until the
/// attempts that it has met at the first sight of each row have ended. Later ones were not acknowledged in
/// time.
class doubt_tracker {
 public:
  [[nodiscard]] bool must_wait(const find_entries& query, const found_entries& found) {
    bool is_in_doubt = false;
    for (const auto& doubt : found.in_doubt) {
      const auto has_seen = [&](const auto& ends) { return covers(query, ends, doubt); };
      if (std::ranges::none_of(earlier_ends_, has_seen)) awaited_.emplace(doubt.key, doubt.attempt);
      is_in_doubt = is_in_doubt || awaited_.contains({doubt.key, doubt.attempt});
    }
    if (is_in_doubt) earlier_ends_.push_back(found.ends);
    return is_in_doubt;
  }

  [[nodiscard]] std::uint32_t earlier_waits() const {
    return static_cast<std::uint32_t>(earlier_ends_.size() - 1);
  }

 private:
  static bool covers(const find_entries& query, const std::vector<key_data::search_end>& ends,
                     const key_data::entry_in_doubt& doubt) {
    return std::ranges::none_of(ends, [&](const key_data::search_end& end) {
      return migration::contains(end.shards, shard_of(doubt.key)) &&
             (query.is_descending ? doubt.row < end.row : doubt.row > end.row);
    });
  }

  std::vector<std::vector<key_data::search_end>> earlier_ends_;
  std::set<std::pair<std::string, std::uint64_t>> awaited_;
};

later<found_entries> search_settled(const caf::actor& table, const find_entries& query,
                                    const doubt_tracker& earlier = {}) {
  const auto settle = [=](found_entries found) -> later<found_entries> {
    auto doubts = earlier;
    if (!doubts.must_wait(query, found)) return found;
    return wait_for_transaction(doubts.earlier_waits()).then([=] {
      return search_settled(table, query, doubts);
    });
  };
  return read_table(table, query).then(settle).reads_only();
}

struct planned_search {
  caf::actor table;
  std::vector<query_plan> plans;
  find_entries query;
  std::uint32_t attempts = 0;
};

/// Searches the first index that is complete, and passes the query for that index and its reply to `finish`.
template <class Result>
later<Result> search_any(planned_search search,
                         later<Result> (*finish)(const planned_search&, found_entries)) {
  const auto& plan = search.plans[search.attempts % search.plans.size()];
  search.query.index = plan.index.id;
  search.query.from = plan.range.from;
  search.query.to = plan.range.to;
  const auto go_on = [search, finish](found_entries found) -> later<Result> {
    if (found.unbuilt == 0) return finish(search, std::move(found));
    auto next = search;
    const auto plans = static_cast<std::uint32_t>(next.plans.size());
    if (++next.attempts % plans != 0) return search_any(next, finish);
    return wait_for_build("the index on " + field_list(next.plans.back().index), found.unbuilt,
                          search.attempts / plans)
        .then([next, finish] { return search_any(next, finish); });
  };
  return search_settled(search.table, search.query).then(go_on).reads_only();
}

later<key_scan::scan_reply> finish_page(const planned_search& /*search*/, found_entries found) {
  learn_schemas(found.schemas);
  key_scan::scan_reply page;
  for (auto& entry : found.entries) page.keys.push_back({std::move(entry.key), std::move(entry.value)});
  if (!found.ends.empty()) page.next = encode_cursor(found.ends.front().row);
  return page;
}

/// Each table counts a limited number of rows at a time.
later<std::uint64_t> finish_count(const planned_search& search, found_entries found) {
  std::vector<later<std::uint64_t>> parts{found.total};
  const auto ends = std::move(found.ends);
  for (const auto& [shards, row] : ends) {
    auto plan = search.plans[search.attempts % search.plans.size()];
    plan.range = range_after(std::move(plan.range), row, search.query.is_descending);
    planned_search rest{search.table, {std::move(plan)}, search.query};
    rest.query.shards = shards;
    parts.push_back(search_any(std::move(rest), finish_count));
  }
  return when_all(std::move(parts)).then([](const std::vector<std::uint64_t>& totals) {
    return std::reduce(totals.begin(), totals.end());
  });
}

template <class Result>
later<Result> run_query(const services& names, const std::string& service, const untyped_query& query,
                        key_data::search_kind kind,
                        later<Result> (*finish)(const planned_search&, found_entries)) {
  const auto search = [=](const service_table& found) {
    require_page_size(query.limit);
    return search_any({found.table,
                       plans_for(*found.declared, query),
                       {.kind = kind, .is_descending = query.is_descending, .count = query.limit}},
                      finish);
  };
  return with_service(names, service, "a query", search).within(table_read_timeout).reads_only();
}

}  // namespace

}  // namespace bulwark::consensus::keys

namespace bulwark::detail {

later<consensus::key_scan::scan_reply> find_packed(const services& names, const std::string& service,
                                                   const untyped_query& query) {
  return consensus::keys::run_query(names, service, query, consensus::key_data::search_kind::states,
                                    consensus::keys::finish_page);
}

later<std::uint64_t> count_matches(const services& names, const std::string& service,
                                   const untyped_query& query) {
  return consensus::keys::run_query(names, service, query, consensus::key_data::search_kind::total,
                                    consensus::keys::finish_count);
}

}  // namespace bulwark::detail
