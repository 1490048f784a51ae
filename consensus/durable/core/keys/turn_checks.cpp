// SPDX-License-Identifier: BSD-3-Clause
#include "turn_checks.hpp"

#include <algorithm>

#include "key_activation.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration check_time_max = std::chrono::seconds{5};
constexpr duration size_query_retry = std::chrono::milliseconds{50};

}  // namespace

bool turn_checks::are_needed(const turn_result& result) const {
  return !result.edits.empty() || context_.indexer.has_indexes() || !context_.settings.indexes.empty();
}

void turn_checks::begin(key_activation& activation, turn_result result) const {
  const auto& request = *activation.actor.turn();
  activation.check.state_ = std::make_unique<check_slot::state>(
      check_slot::state{{std::move(result), sizes_of_writes(key_locks::visible_record(activation))},
                        request.number,
                        context_.now() + std::min(check_time_max, context_.settings.turn_limit / 2)});
}

bool turn_checks::has_turn(key_activation& activation) {
  auto& state = activation.check.state_;
  if (const auto* const turn = activation.actor.turn(); state && (!turn || turn->number != state->request))
    state.reset();
  return state != nullptr;
}

/// A key that was beyond a limit before its index was declared may stay there. It only delays the index.
std::string turn_checks::check_index_limits(const key_activation& activation,
                                            const std::vector<index_problem>& problems) const {
  for (const auto& problem : problems)
    if (!std::ranges::contains(context_.indexer.list(activation.stored().state).problems, problem.index,
                               &index_problem::index))
      return problem.text;
  return {};
}

check_result turn_checks::advance(key_activation& activation) {
  const auto& state = *activation.check.state_;
  const auto& result = state.turn.result;
  if (!result.edits.empty() && !context_.table.is_version_9)
    return {.error = context_.unsupported_data_error()};
  const auto& indexer = context_.indexer;
  auto listed =
      result.state == activation.stored().state ? record_indexer::listing{} : indexer.list(result.state);
  if (const auto problem = check_index_limits(activation, listed.problems); !problem.empty())
    return {.error = unsaved_state_error(problem)};

  const bool has_sizes = read_sizes(activation);
  auto outcome = has_sizes
                     ? claims_.check(activation, result.state, indexer.unique_entries(std::move(listed)))
                     : check_result{.is_waiting = true};
  if (!outcome.is_waiting) return outcome;
  if (context_.now() < state.deadline) {
    wakeups_.wake_by(activation, state.deadline);
    return outcome;
  }
  // "Not done" would invite automatic retries of a handler that has already run.
  return {.error = host_error{
              host_error::code::unknown_outcome,
              has_sizes ? "the key's state was not saved: its unique values could not be checked "
                          "in time, which needs all partitions and a finished index; see `keys indexes`"
                        : "the key's state was not saved: its collections could not be read in time"}};
}

bool turn_checks::read_sizes(key_activation& activation) {
  auto& state = *activation.check.state_;
  if (state.question != 0) return false;
  if (state.turn.result.is_erased) return true;
  auto query =
      next_size_query(key_locks::visible_record(activation), state.turn.result.edits, state.turn.sizes);
  if (!query) return true;
  if (!activation.record.is_saved()) return false;
  state.query = *std::move(query);
  state.query.key = activation.key();
  context_.effects.read_elements(state.question = saves_.next_serial(), state.query,
                                 state.has_failed ? size_query_retry : duration{});
  return false;
}

void turn_checks::on_elements(key_activation& activation, std::uint64_t question,
                              const std::optional<key_data::element_page>& page) {
  const auto& state = activation.check.state_;
  if (!state || state->question != question) return;
  state->question = 0;
  state->has_failed = !page;
  if (!page) return;
  for (const auto position : state->query.positions)
    state->turn.sizes[{state->query.generation, position}] = 0;
  for (const auto& element : page->elements)
    state->turn.sizes[{state->query.generation, element.position}] = element.bytes;
}

checked_turn turn_checks::take(key_activation& activation) {
  return std::move(std::exchange(activation.check.state_, nullptr)->turn);
}

}  // namespace bulwark::consensus::keys
