// SPDX-License-Identifier: BSD-3-Clause
#include <unordered_map>
#include <unordered_set>

#include "execution.hpp"
#include "rows.hpp"
#include "sorted_set_replies.hpp"
#include "src/types/field_table.hpp"

// These commands compute unions, intersections and differences of sorted sets.
namespace bulwark::kv {

namespace {

enum class algebra { unite, intersect, subtract };
enum class algebra_output { members, stored, count };

/// A sorted set, or a set whose members all have the score 1.
struct weighted_input {
  const collection* elements;
  value_kind kind;
  double weight = 1;

  [[nodiscard]] const element_sequence& members() const { return members_of(*elements, kind); }
  [[nodiscard]] scored_member weighted(std::string_view element) const {
    auto member =
        kind == zset_kind ? scored_member_in(element) : scored_member{1, field_in(*elements, element).name};
    member.score *= weight;
    if (std::isnan(member.score)) member.score = 0;
    return member;
  }
  [[nodiscard]] std::optional<double> score_of(std::string_view name) const {
    if (kind == zset_kind) return find_score(*elements, name);
    return find_field(*elements, name) ? std::optional{1.0} : std::nullopt;
  }
};

struct algebra_request {
  std::vector<weighted_input> inputs;
  std::string aggregate = "sum";
  bool with_scores = false;
  std::size_t limit = 0;

  [[nodiscard]] double combined(double left, double right) const {
    if (aggregate == "min") return std::min(left, right);
    if (aggregate == "max") return std::max(left, right);
    return std::isnan(left + right) ? 0 : left + right;
  }
};

std::string algebra_command(algebra operation, algebra_output output) {
  constexpr std::array stems{"zunion", "zinter", "zdiff"}, endings{"", "store", "card"};
  return std::string{stems.at(static_cast<std::size_t>(operation))} +
         endings.at(static_cast<std::size_t>(output));
}

algebra_request read_algebra(execution& run, algebra operation, algebra_output output, option_reader words) {
  const auto count = integer_in(words.next());
  if (count < 1)
    fail("ERR at least 1 input key is needed for '" + algebra_command(operation, output) + "' command");
  algebra_request request;
  for (const auto key : words.take(count)) {
    const auto* found = run.look(key);
    const auto kind = found && found->kind() == value_kind::set ? value_kind::set : zset_kind;
    request.inputs.push_back({&run.read(key, kind), kind});
  }
  const bool combines_scores = operation != algebra::subtract && output != algebra_output::count;
  while (!words.empty()) {
    if (combines_scores && words.accept("weights", count)) {
      for (auto& input : request.inputs)
        input.weight = double_in(words.next(), "ERR weight value is not a float");
    } else if (combines_scores && words.accept("aggregate", 1)) {
      request.aggregate = lowered(words.next());
      if (request.aggregate != "sum" && request.aggregate != "min" && request.aggregate != "max")
        fail(syntax_error);
    } else if (output == algebra_output::members && words.accept("withscores")) {
      request.with_scores = true;
    } else if (output == algebra_output::count && words.accept("limit", 1)) {
      request.limit = count_in(words.next(), 0, "ERR LIMIT can't be negative");
    } else {
      fail(syntax_error);
    }
  }
  // Sums are rounded, so their order is part of the result. Redis starts with the smallest input.
  if (operation != algebra::subtract)
    std::ranges::stable_sort(request.inputs, {},
                             [](const weighted_input& input) { return input.members().size(); });
  return request;
}

std::vector<scored_member> united_members(execution& run, const algebra_request& request) {
  std::vector<scored_member> result;
  std::unordered_map<std::string_view, std::size_t> positions;
  for (const auto& input : request.inputs)
    for (const auto element : input.members().all()) {
      run.traverse(1 + element.size() / 256);
      const auto member = input.weighted(element);
      const auto [known, is_new] = positions.try_emplace(member.name, result.size());
      if (is_new)
        result.push_back(member);
      else
        result[known->second].score = request.combined(result[known->second].score, member.score);
    }
  return result;
}

/// Returns the members of the first input that are in all other inputs, or in none of them.
std::vector<scored_member> filtered_members(execution& run, const algebra_request& request, bool in_others) {
  std::vector<scored_member> result;
  for (const auto element : request.inputs[0].members().all()) {
    run.traverse(request.inputs.size() * (1 + element.size() / 256));
    auto member = request.inputs[0].weighted(element);
    bool is_kept = true;
    for (auto other = request.inputs.begin() + 1; is_kept && other != request.inputs.end(); ++other) {
      const auto score = other->score_of(member.name);
      if (score) member.score = request.combined(member.score, *score * other->weight);
      is_kept = score.has_value() == in_others;
    }
    if (is_kept) result.push_back(member);
    if (is_kept && result.size() == request.limit) break;
  }
  return result;
}

/// Reads each input that is smaller than the first only once, so that each member needs few lookups.
std::vector<scored_member> subtracted_members(execution& run, algebra_request request) {
  const auto first_size = request.inputs[0].members().size();
  const auto is_smaller = [first_size](const auto& input) { return input.members().size() < first_size; };
  std::unordered_set<std::string_view> removed;
  for (const auto& input : request.inputs) {
    if (!is_smaller(input)) continue;
    for (const auto element : input.members().all()) {
      run.traverse(1 + element.size() / 256);
      removed.insert(input.weighted(element).name);
    }
  }
  std::erase_if(request.inputs, is_smaller);
  auto members = filtered_members(run, request, false);
  std::erase_if(members, [&](const scored_member& member) { return removed.contains(member.name); });
  return members;
}

std::vector<scored_member> combined_members(execution& run, algebra operation,
                                            const algebra_request& request) {
  if (operation == algebra::unite) return united_members(run, request);
  if (operation == algebra::subtract && run.header.is_bounded) return subtracted_members(run, request);
  return filtered_members(run, request, operation == algebra::intersect);
}

void run_algebra(execution& run, algebra operation, algebra_output output, arguments_view arguments,
                 reply_builder& reply) {
  const auto request = read_algebra(
      run, operation, output, option_reader{arguments.subspan(output == algebra_output::stored ? 1 : 0)});
  auto members = combined_members(run, operation, request);
  if (output == algebra_output::count) return reply.integer(std::ssize(members));
  std::ranges::sort(members, {}, [](const scored_member& member) {
    return std::pair{member.score, member.name};
  });
  if (output == algebra_output::members) {
    begin_members(run, members.size(), request.with_scores, reply);
    for (const auto& member : members) emit_listed(run, member, request.with_scores, reply);
    return;
  }
  collection result;
  for (const auto& member : members) put_member(result, member, std::nullopt);
  run.store(arguments[0], zset_kind, result, algebra_command(operation, output));
  reply.integer(std::ssize(members));
}

template <algebra Operation, algebra_output Output = algebra_output::members>
void zcombine(execution& run, arguments_view arguments, reply_builder& reply) {
  run_algebra(run, Operation, Output, arguments, reply);
}

}  // namespace

command_rows sorted_set_algebra_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"zunion",      id{168}, read,  -3, 0, 0, 0, false, true, "Returns the members that any sorted set has", v3 | on_sorted_sets, zcombine<algebra::unite>, nullptr, "RO access", more::counted_by_first},
    {"zinter",      id{169}, read,  -3, 0, 0, 0, false, true, "Returns the members that all sorted sets have", v3 | on_sorted_sets, zcombine<algebra::intersect>, nullptr, "RO access", more::counted_by_first},
    {"zdiff",       id{170}, read,  -3, 0, 0, 0, false, true, "Returns the members that only the first sorted set has", v3 | on_sorted_sets, zcombine<algebra::subtract>, nullptr, "RO access", more::counted_by_first},
    {"zunionstore", id{171}, write, -4, 1, 1, 1, true, false, "Stores the result of ZUNION", v3 | on_sorted_sets, zcombine<algebra::unite, algebra_output::stored>, nullptr, "OW update,RO access", more::counted_by_second},
    {"zinterstore", id{172}, write, -4, 1, 1, 1, true, false, "Stores the result of ZINTER", v3 | on_sorted_sets, zcombine<algebra::intersect, algebra_output::stored>, nullptr, "OW update,RO access", more::counted_by_second},
    {"zdiffstore",  id{173}, write, -4, 1, 1, 1, true, false, "Stores the result of ZDIFF", v3 | on_sorted_sets, zcombine<algebra::subtract, algebra_output::stored>, nullptr, "OW update,RO access", more::counted_by_second},
    {"zintercard",  id{174}, read,  -3, 0, 0, 0, false, false, "Counts the result of ZINTER", v3 | on_sorted_sets, zcombine<algebra::intersect, algebra_output::count>, nullptr, "RO access", more::counted_by_first},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
