// SPDX-License-Identifier: BSD-3-Clause
#include "execution.hpp"
#include "members.hpp"
#include "rows.hpp"
#include "src/types/field_table.hpp"
#include "src/types/sorted_set.hpp"

// SORT orders the elements of a list, a set or a sorted set.
namespace bulwark::kv {

namespace {

struct sort_options {
  bool is_descending = false, is_alphabetical = false, keeps_order = false;
  std::int64_t offset = 0, count = -1;
  std::optional<std::string_view> weights{}, target{};
  std::vector<std::string_view> outputs{};
};

/// A pattern can name any key, so its user must be allowed to read all keys.
std::string_view permitted_pattern(const execution& run, std::string_view pattern,
                                   const std::string& option) {
  const auto* account = run.state.settings->acting_as(run.acting_name);
  if (!account || !account->reads_all_keys())
    fail("ERR " + option + " option of SORT denied due to insufficient ACL permissions.");
  return pattern;
}

sort_options sort_options_in(const execution& run, option_reader words, bool may_store) {
  sort_options options;
  while (!words.empty()) {
    if (words.accept("alpha")) {
      options.is_alphabetical = true;
    } else if (words.accept("limit", 2)) {
      options.offset = std::max<std::int64_t>(integer_in(words.next()), 0);
      options.count = integer_in(words.next());
    } else if (may_store && words.accept("store", 1)) {
      options.target = words.next();
    } else if (words.accept("by", 1)) {
      const auto pattern = words.next();
      if (!pattern.contains('*'))
        options.keeps_order = true;
      else
        options.weights = permitted_pattern(run, pattern, "BY");
    } else if (words.accept("get", 1)) {
      options.outputs.push_back(permitted_pattern(run, words.next(), "GET"));
    } else {
      options.is_descending = is_second_of(words.next(), "asc", "desc");
    }
  }
  if (options.outputs.empty()) options.outputs = {"#"};
  return options;
}

/// `#` is the element itself. Otherwise the element replaces `*` in a key, and `->` selects a field of a
/// hash.
std::optional<std::string_view> resolve_pattern(execution& run, std::string_view pattern,
                                                std::string_view element) {
  if (pattern == "#") return element;
  run.traverse_text(pattern.size());
  const auto star = pattern.find('*');
  if (star == std::string_view::npos) return std::nullopt;
  run.traverse(1);
  run.traverse_text(element.size());
  const auto suffix = pattern.substr(star + 1);
  const auto arrow = suffix.find("->");
  const bool has_field = arrow != std::string_view::npos && arrow + 2 < suffix.size();
  const auto* found = run.look(std::string{pattern.substr(0, star)}.append(element).append(
      has_field ? suffix.substr(0, arrow) : suffix));
  if (!found || found->kind() != (has_field ? value_kind::hash : value_kind::string)) return std::nullopt;
  return has_field ? find_field(*found->elements(), suffix.substr(arrow + 2)) : found->value();
}

/// As in Redis, a weight may start with spaces and ends at a zero byte. An empty one is 0.
double numeric_weight(std::string_view text) {
  text = text.substr(0, text.find('\0'));
  return text.empty() ? 0
                      : double_in(bytes_after(text, text.find_first_not_of(" \t\n\v\f\r")),
                                  "ERR One or more scores can't be converted into double");
}

struct sort_item {
  std::string_view element;
  std::optional<std::string_view> text{};
  double number = 0;
};

std::vector<sort_item> unsorted_items(execution& run, const record* source) {
  if (!source) return {};
  const auto kind = source->kind();
  if (kind != value_kind::list && kind != value_kind::set && kind != value_kind::sorted_set) fail(wrong_type);
  run.traverse(4 * members_of(*source->elements(), kind).size());
  std::vector<sort_item> items;
  for (auto element : members_of(*source->elements(), kind).all()) {
    if (kind == value_kind::set) element = field_in(*source->elements(), element).name;
    if (kind == value_kind::sorted_set) element = scored_member_in(element).name;
    items.push_back({element});
  }
  return items;
}

std::vector<sort_item> sorted_items(execution& run, const record* source, const sort_options& options) {
  auto items = unsorted_items(run, source);
  if (!options.keeps_order)
    for (auto& item : items) {
      const auto weight = resolve_pattern(run, options.weights.value_or("#"), item.element);
      if (weight) run.traverse_text(weight->size());
      if (options.is_alphabetical)
        item.text = weight;
      else if (weight)
        item.number = numeric_weight(*weight);
    }
  // A set has no order to keep.
  if (!options.keeps_order || (source && source->kind() == value_kind::set))
    std::ranges::sort(items, {},
                      [](const sort_item& item) { return std::tie(item.number, item.text, item.element); });
  if (options.is_descending) std::ranges::reverse(items);
  return items;
}

template <bool MayStore>
void sort_elements(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto options = sort_options_in(run, option_reader{arguments.subspan(1)}, MayStore);
  const auto items = sorted_items(run, run.read(arguments[0]), options);
  const auto range =
      rank_range{0, items.size()}.skip(options.offset).take(options.count < 0 ? integer_max : options.count);
  collection stored;
  const auto replaced_bytes = options.target ? run.stored_bytes(*options.target) : 0;
  if (!options.target) reply.array(range.size() * options.outputs.size());
  for (const auto& item : std::span{items}.subspan(range.begin, range.size()))
    for (const auto pattern : options.outputs) {
      const auto value = resolve_pattern(run, pattern, item.element);
      if (options.target)
        stored.ordered.push_back(value.value_or(""));
      else if (value)
        reply.bulk(*value);
      else
        reply.null();
      run.require_reply_room(reply);
      // Patterns can repeat one large value any number of times.
      if (stored.bytes() > run.state.bytes() + run.limits.reply_bytes_max)
        fail(run.limit_error("ERR the result of SORT would be larger than the whole store"));
      if (options.target) run.require_memory(stored.bytes(), replaced_bytes);
    }
  if (!options.target) return;
  run.store(*options.target, value_kind::list, stored, "sortstore");
  reply.integer(std::ssize(stored.ordered));
}

}  // namespace

command_rows sorting_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"sort",    id{221}, write, -2, 1, 1, 1, true, true, "Returns or stores the elements of a collection in sorted order", v3 | on_sets | on_sorted_sets | on_lists | dangerous | lengthy, sort_elements<true>, nullptr, "RO access,RO access,OW update", more::sort_target},
    {"sort_ro", id{222}, read,  -2, 1, 1, 1, false, true, "Works like SORT, but cannot store", v3 | on_sets | on_sorted_sets | on_lists | dangerous | lengthy, sort_elements<false>, nullptr, "RO access,RO access", more::sort_target},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
