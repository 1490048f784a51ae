// SPDX-License-Identifier: BSD-3-Clause
#include "query_plan.hpp"

#include <algorithm>
#include <stdexcept>

#include "core/rows/reserved_rows.hpp"

namespace bulwark::consensus::keys {

namespace {

/// The names may differ, because a field can be renamed.
bool is_same_field(const indexed_field& left, const indexed_field& right) {
  return std::ranges::equal(left.steps, right.steps, [](const field_step& one, const field_step& other) {
    return one.kind == other.kind && one.position == other.position;
  });
}

/// Has the fields with which an index must begin.
struct needed_fields {
  std::vector<const encoded_condition*> equal;
  const indexed_field* ordered = nullptr;

  [[nodiscard]] const encoded_condition* find_equal(const indexed_field& field) const {
    const auto found = std::ranges::find_if(
        equal, [&](const auto* condition) { return is_same_field(condition->field, field); });
    return found == equal.end() ? nullptr : *found;
  }
};

needed_fields needs_of(const query_shape& query) {
  needed_fields needs;
  for (const auto& condition : query.conditions) {
    if (condition.compares != comparison::equal) continue;
    if (needs.find_equal(condition.field))
      throw std::invalid_argument{"the query has two values for " + condition.field.name + "; expected one"};
    needs.equal.push_back(&condition);
  }
  const auto order_by = [&](const indexed_field& field) {
    if (is_list(field))
      throw std::invalid_argument{field.name + " is a list, so a query can only ask for one of its values"};
    if (needs.ordered && !is_same_field(*needs.ordered, field))
      throw std::invalid_argument{"the query has a range or an order for both " + needs.ordered->name +
                                  " and " + field.name + "; expected one such field"};
    needs.ordered = &field;
  };
  for (const auto& condition : query.conditions) {
    if (condition.compares == comparison::equal) continue;
    if (needs.find_equal(condition.field))
      throw std::invalid_argument{"the query has both a value and a range for " + condition.field.name};
    if (condition.value == null_value)
      throw std::invalid_argument{"a range of " + condition.field.name +
                                  " cannot begin or end at an empty optional"};
    order_by(condition.field);
  }
  if (query.order && !needs.find_equal(*query.order)) order_by(*query.order);
  if (std::ranges::count_if(needs.equal, [](const auto* condition) { return is_list(condition->field); }) > 1)
    throw std::invalid_argument{"the query asks for values of two lists; expected at most one"};
  return needs;
}

/// A list that the query says nothing about would repeat some keys, and leave others out.
bool serves(const index_definition& index, const needed_fields& needs) {
  const auto equal = needs.equal.size();
  if (index.is_feed() || index.fields.size() < equal + (needs.ordered ? 1 : 0)) return false;
  for (std::size_t position = 0; position < index.fields.size(); ++position)
    if (position < equal ? !needs.find_equal(index.fields[position]) : is_list(index.fields[position]))
      return false;
  return !needs.ordered || is_same_field(index.fields[equal], *needs.ordered);
}

query_plan plan_with(const index_definition& index, const query_shape& query, const needed_fields& needs) {
  auto prefix = index_prefix(index.id);
  for (std::size_t position = 0; position < needs.equal.size(); ++position)
    prefix += needs.find_equal(index.fields[position])->value;
  auto range = rows::names_with(prefix);
  for (const auto& [field, compares, value] : query.conditions) {
    if (compares == comparison::equal) continue;
    // As in SQL, no range has the empty optionals.
    range.from = std::max(range.from, prefix + std::string{value_mark});
    const auto equal = rows::names_with(prefix + value);
    const auto& bound =
        compares == comparison::at_least || compares == comparison::below ? equal.from : equal.to;
    if (compares == comparison::at_least || compares == comparison::above) {
      range.from = std::max(range.from, bound);
    } else {
      range.to = std::min(range.to, bound);
    }
  }
  return {index, std::move(range), std::move(prefix)};
}

std::string missing_index_text(const needed_fields& needs, std::string_view state_name) {
  std::string arguments;
  const auto add = [&](const indexed_field& field) {
    if (!arguments.empty()) arguments += ", ";
    const bool is_nested = field.name.contains('.');
    arguments += is_nested ? '"' + field.name + '"' : '&' + std::string{state_name} + "::" + field.name;
  };
  for (const auto* condition : needs.equal) add(condition->field);
  if (needs.ordered) add(*needs.ordered);
  if (arguments.empty()) return "the query has no condition and no order; to list all keys, use a scan";
  return "no index serves this query; add index_by(" + arguments + ") to keyed_options::indexes";
}

}  // namespace

index_definition define_index(std::vector<indexed_field> fields, bool is_unique, bool has_fixed_defaults) {
  if (fields.empty() || fields.size() > index_fields_max)
    throw std::invalid_argument{"it has " + std::to_string(fields.size()) + " fields; expected 1 to 8"};
  if (std::ranges::count_if(fields, is_list) > 1)
    throw std::invalid_argument{"it has two lists; expected at most one"};
  for (const auto& field : fields)
    if (std::ranges::count_if(fields,
                              [&](const indexed_field& other) { return is_same_field(field, other); }) > 1)
      throw std::invalid_argument{"it has the field " + field.name + " twice"};
  index_definition index{.fields = std::move(fields), .is_unique = is_unique};
  index.id = identify(index, has_fixed_defaults);
  return index;
}

index_definition define_feed(std::int64_t retention_ms) {
  index_definition feed{.feed_retention_ms = retention_ms};
  feed.id = identify(feed, false);
  return feed;
}

std::vector<query_plan> plan_query(const std::vector<index_definition>& indexes, const query_shape& query,
                                   std::string_view state_name) {
  const auto needs = needs_of(query);
  std::vector<query_plan> plans;
  for (const auto& index : indexes)
    if ((needs.ordered || !needs.equal.empty()) && serves(index, needs))
      plans.push_back(plan_with(index, query, needs));
  if (plans.empty()) throw std::invalid_argument{missing_index_text(needs, state_name)};
  std::ranges::stable_sort(plans, {}, [](const query_plan& plan) { return plan.index.fields.size(); });
  return plans;
}

rows::row_range range_after(rows::row_range range, const std::string& row, bool is_descending) {
  if (is_descending) {
    range.to = std::min(range.to, row);
  } else {
    range.from = std::max(range.from, row + '\0');
  }
  return range;
}

}  // namespace bulwark::consensus::keys
