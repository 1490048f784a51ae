// SPDX-License-Identifier: BSD-3-Clause
#include "members.hpp"

#include <set>

#include "floats.hpp"
#include "src/types/field_table.hpp"
#include "src/types/sorted_set.hpp"

namespace bulwark::kv {

namespace {

constexpr std::size_t empty_bulk_bytes = 5;
constexpr std::size_t page_members_max = 16'384;
constexpr std::size_t page_bytes_max = 1u << 20;

/// Decodes an element of fields_of(). In a sorted set, the value is the bytes of the score.
field member_in(const collection& elements, value_kind kind, std::string_view element) {
  if (kind != value_kind::sorted_set || !elements.index.empty()) return field_in(elements, element);
  return {scored_member_in(element).name, element.substr(0, sizeof(double))};
}

/// A page never ends between two members with the same hash, because the cursor could not tell them apart.
rank_range page_at(const element_sequence& index, std::uint64_t cursor, std::size_t count) {
  if (cursor >> (8 * index_hash_bytes) != 0) return {index.size(), index.size()};
  const auto begin = index.lower_bound(big_endian(cursor, index_hash_bytes));
  rank_range page{begin, begin};
  std::string_view last_hash;
  std::size_t bytes = 0;
  for (const auto element : index.slice({begin, index.size()})) {
    const bool is_full = page.size() >= std::min(count, page_members_max) || bytes >= page_bytes_max;
    if (is_full && !element.starts_with(last_hash)) break;
    last_hash = element.substr(0, index_hash_bytes);
    bytes += element.size();
    ++page.end;
  }
  return page;
}

}  // namespace

const element_sequence& members_of(const collection& elements, value_kind kind) {
  return kind == value_kind::hash || kind == value_kind::set ? fields_of(elements) : elements.ordered;
}

/// This is Floyd's sampling algorithm.
std::vector<std::size_t> random_ranks(execution& run, const reply_builder& reply, std::size_t size,
                                      std::size_t count) {
  count = std::min(count, size);
  run.require_reply_room(reply, count * empty_bulk_bytes);
  std::set<std::size_t> chosen;
  for (auto highest = size - count; highest < size; ++highest)
    if (!chosen.insert(run.dice() % (highest + 1)).second) chosen.insert(highest);
  return {chosen.begin(), chosen.end()};
}

void begin_members(const execution& run, std::size_t count, bool with_values, reply_builder& reply) {
  reply.array(with_values && run.spoken == protocol::resp2 ? 2 * count : count);
}

void begin_pair(const execution& run, reply_builder& reply) {
  if (run.spoken == protocol::resp3) reply.array(2);
}

void reply_random_members(execution& run, value_kind kind, arguments_view arguments, reply_builder& reply) {
  const bool has_count = arguments.size() > 1;
  if (kind == value_kind::set && arguments.size() > 2) fail(syntax_error);
  option_reader options{arguments.subspan(1)};
  const auto count = has_count ? integer_between(options.next(), -integer_max, integer_max) : 1;
  const bool with_values = options.accept(kind == value_kind::hash ? "withvalues" : "withscores");
  options.require_end();
  if (with_values && std::abs(count) > integer_max / 2) fail("ERR value is out of range");
  const auto& elements = run.read(arguments[0], kind);
  const auto& members = fields_of(elements);
  const auto emit_member = [&](std::size_t rank) {
    const auto [name, value] = member_in(elements, kind, members.at(rank));
    if (with_values) begin_pair(run, reply);
    run.emit(reply, name);
    if (with_values && kind == value_kind::hash) run.emit(reply, value);
    if (with_values && kind == value_kind::sorted_set) reply.real(score_text(scored_member_in(value).score));
  };
  if (members.empty() && !has_count) return reply.null();
  if (count < 0 && !members.empty()) {  // A negative count allows repetitions.
    run.require_reply_room(reply, -count);
    begin_members(run, -count, with_values, reply);
    for (auto left = -count; left > 0; --left) emit_member(run.dice() % members.size());
    return;
  }
  const auto ranks = random_ranks(run, reply, members.size(), std::abs(count));
  if (has_count) begin_members(run, ranks.size(), with_values, reply);
  for (const auto rank : ranks) emit_member(rank);
}

void reply_scan_page(execution& run, value_kind kind, arguments_view arguments, reply_builder& reply) {
  const auto cursor = cursor_in(arguments[1]);
  const auto& elements = run.read(arguments[0], kind);
  std::string_view pattern = "*";
  std::int64_t count = 10;
  for (option_reader options{arguments.subspan(2)}; !options.empty() && !elements.empty();) {
    if (is_second_of(options.next(), "match", "count"))
      count = integer_in(options.next());
    else
      pattern = options.next();
    if (count < 1) fail(syntax_error);
  }
  const auto& members = fields_of(elements);
  const auto page = elements.index.empty() ? members.ranks() : page_at(members, cursor, count);
  std::vector<field> found;
  for (const auto element : members.slice(page)) {
    const auto member = member_in(elements, kind, element);
    run.traverse(1 + pattern.size() * member.name.size() / 256);
    if (matches(pattern, member.name)) found.push_back(member);
  }
  reply.array(2);
  reply.bulk(std::to_string(from_big_endian(members.at(page.end), index_hash_bytes)));
  reply.array(kind == value_kind::set ? found.size() : 2 * found.size());
  for (const auto& [name, value] : found) {
    run.emit(reply, name);
    if (kind == value_kind::hash) run.emit(reply, value);
    if (kind == value_kind::sorted_set) run.emit(reply, score_text(scored_member_in(value).score));
  }
}

}  // namespace bulwark::kv
