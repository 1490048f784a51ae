// SPDX-License-Identifier: BSD-3-Clause
#include "lengthy.hpp"

#include <algorithm>
#include <vector>

#include "bulwark/kv/core/batch.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "session_words.hpp"
#include "transaction_words.hpp"
#include "types/collection.hpp"
#include "words.hpp"

namespace bulwark::kv {
namespace {

/// The unit of cost is the visit of one element, which takes at most about a microsecond.
constexpr std::uint64_t quick_cost_max = 4096;
constexpr std::uint64_t bytes_per_cost = 256;
/// A command may apply each argument, such as a key or a pattern, to each element. A few come for free.
constexpr std::uint64_t argument_cost_per_pass = 8;

/// Returns whether `test(spec, arguments)` holds for the command, or for any command that it wraps.
bool any_unwrapped(const command_spec* spec, arguments_view arguments, const auto& test) {
  if (spec && spec->id == command_id::session) {
    const auto inner = logged_inner(arguments);
    if (inner.empty()) return false;
    spec = inner[0] == transaction_name ? find_command(command_id::transaction) : find_command(inner);
    if (spec) arguments = inner.subspan(spec->name_words());
  }
  if (!spec || !arity_fits(*spec, arguments.size() + spec->name_words())) return false;
  if (spec->id != command_id::transaction) return test(*spec, arguments);
  transaction_words words;
  return read_transaction(arguments, words).empty() &&
         std::ranges::any_of(words.commands, [&](const queued_command& queued) {
           return test(*queued.spec, queued.words.subspan(queued.spec->name_words()));
         });
}

bool any_command(batch_reader& batch, const auto& test) {
  command_id id{};
  std::vector<std::string_view> arguments;
  arguments.reserve(8);
  while (batch.next(id, arguments))
    if (any_unwrapped(find_command(id), arguments, test)) return true;
  return false;
}

std::uint64_t cost_of_value(const record* found) {
  if (!found) return 0;
  const auto* elements = found->elements();
  return found->value_bytes() / bytes_per_cost +
         (elements ? elements->ordered.size() + elements->index.size() : 0);
}

/// Returns the largest number among the arguments, which may be a count or an offset.
std::uint64_t largest_number_in(arguments_view arguments) {
  std::int64_t largest = 0;
  for (auto word : arguments) {
    if (word.starts_with('#')) word.remove_prefix(1);
    largest = std::max(largest, to_integer(word).value_or(0));
  }
  return static_cast<std::uint64_t>(largest);
}

/// `added` is the cost of what earlier commands of the batch may have added to any value.
std::uint64_t cost_of_command(const keyspace& keys, std::uint64_t added, const command_spec& spec,
                              arguments_view arguments) {
  const auto argument_cost = arguments.size() + bytes_in(arguments) / bytes_per_cost;
  // GET, SET and their relatives copy only their arguments and their replies, whose total size is limited.
  if (spec.has(trait::on_strings) && !spec.has(trait::extended)) return argument_cost / 4;
  // A command that Redis classifies as fast visits only the elements that it names or counts.
  const bool is_selective = spec.has(trait::fast) && spec.has(trait::on_collections);
  std::uint64_t value_cost = 0;
  if (!is_selective || spec.returns_values)
    for_each_key_argument(spec, arguments,
                          [&](std::string_view key) { value_cost += added + cost_of_value(keys.look(key)); });
  if (is_selective && value_cost > 0) value_cost = std::min(value_cost, largest_number_in(arguments));
  const bool pads_to_offset = spec.grows && (spec.has(trait::on_bits) || spec.name == "setrange");
  if (pads_to_offset)
    value_cost += std::min(largest_number_in(arguments) / bytes_per_cost, quick_cost_max / 4);
  const auto passes =
      is_selective && !spec.has(trait::on_streams) ? 1 : 1 + argument_cost / argument_cost_per_pass;
  return std::min(argument_cost + value_cost, quick_cost_max + 1) * passes;
}

std::uint64_t cost_of_eviction(const store_state& state, const batch_limits& limits) {
  const auto limit = state.settings->memory_bound(limits.memory_bytes_max);
  if (limit == 0 || state.settings->policy == eviction::none || state.bytes() <= limit) return 0;
  return (state.bytes() - limit) / keyspace::overhead_bytes;
}

}  // namespace

bool is_lengthy_batch(const store_state& state, std::string_view payload) {
  if (!is_extended_batch(payload)) return payload.size() > quick_cost_max * bytes_per_cost;
  batch_reader batch{payload};
  auto cost = cost_of_eviction(state, batch.limits());
  const auto& keys = state.database(batch.header().database);
  std::uint64_t added = 0;
  return any_command(batch, [&](const command_spec& spec, arguments_view arguments) {
    if (spec.has(trait::scripting | trait::lengthy)) return true;
    // After these two, a name may refer to any value in the store.
    if (spec.id == command_id::select || spec.name == "swapdb")
      cost += state.bytes() / collection::element_overhead_bytes;
    const auto command_cost = cost_of_command(keys, added, spec, arguments);
    if (spec.grows || spec.has_source_and_target()) added += command_cost;
    cost += command_cost;
    return cost > quick_cost_max;
  });
}

bool runs_script(std::string_view payload) {
  batch_reader batch{payload};
  return any_command(batch, [](const command_spec& spec, arguments_view) { return spec.counts_its_keys(); });
}

}  // namespace bulwark::kv
