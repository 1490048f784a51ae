// SPDX-License-Identifier: BSD-3-Clause
#include "execution.hpp"
#include "eviction.hpp"
#include "savepoint.hpp"
#include "src/types/value_types.hpp"

namespace bulwark::kv {
namespace {

/// A query has tried to change a key.
struct needs_log_entry {};

const collection& elements_of_kind(const record* found, value_kind kind) {
  static const collection missing;
  if (found && found->kind() != kind) fail(wrong_type);
  const auto* elements = found ? found->elements() : nullptr;
  return elements ? *elements : missing;
}

bool is_event_enabled(const execution& run, char letter) {
  return run.state.settings->keyspace_events.contains(letter);
}

/// Returns whether storing the arguments could exceed the budget. A collection may store each of them twice.
bool is_near_memory_ceiling(const execution& run, arguments_view arguments) {
  return !run.budget.admits(run.state.bytes() + 2 * bytes_in(arguments) +
                            keyspace::overhead_bytes * arguments.size());
}

/// Near the ceiling, the growth of every write is measured, whether or not its row says that it grows.
void run_within_budget(execution& run, const command_spec& spec, arguments_view arguments,
                       reply_builder& reply) {
  const bool writes_keys = run.changes && spec.kind == command_kind::write && spec.first_key != 0;
  if (!writes_keys || run.has_savepoint || !is_near_memory_ceiling(run, arguments))
    return spec.run(run, arguments, reply);
  const auto bytes_before = run.state.bytes();
  savepoint start{run};
  spec.run(run, arguments, reply);
  if (run.state.bytes() <= bytes_before || run.budget.admits(run.state.bytes())) return;
  start.roll_back();
  fail(run.budget.growth_error());
}

}  // namespace

const record* execution::look(std::string_view key) {
  const auto* found = selected().look(key);
  if (!found || !found->has_ended(estimated_now)) return found;
  if (!found->has_ended(now)) is_overdue = true;
  if (changes) {
    notify('x', "expired", key);
    keys().erase(key);
    ++expired;
  }
  return nullptr;
}

const record* execution::read(std::string_view key) {
  const auto* found = look(key);
  if (found) {
    ++hits;
  } else {
    ++misses;
  }
  return found;
}

const keyspace& execution::all_keys() {
  if (const auto* next = selected().next_to_end(now); next && next->has_ended(estimated_now))
    is_overdue = true;
  return selected();
}

std::uint64_t execution::memory_bound() const {
  return state.settings->memory_bound(limits.memory_bytes_max);
}

bool execution::has_room_for(std::uint64_t bytes) const {
  return memory_bound() == 0 || state.bytes() + bytes <= memory_bound();
}

std::optional<denial> execution::denial_for(const user& acting, const command_spec& spec,
                                            arguments_view arguments) const {
  const bool depends_on_rules = spec.counts_its_keys() || spec.has_source_and_target();
  return acting.objection_to(spec, arguments, depends_on_rules ? rules() : store_rules::third);
}

std::string execution::objection_to(const command_spec& spec, arguments_view arguments) const {
  if (state.settings->revision == 0 || spec.id == command_id::tick || spec.id == command_id::authenticate)
    return {};
  const auto* account = state.settings->acting_as(acting_name);
  if (!account) return std::string{lacks_login};
  const auto denied = denial_for(*account, spec, arguments);
  return denied ? denied->text() : "";
}

void execution::execute(const command_spec& spec, arguments_view arguments, reply_builder& reply) {
  if (const auto error = objection_to(spec, arguments); !error.empty()) return reply.error(error);
  if (changes && spec.grows && memory_bound() != 0 && !has_room_for(bytes_in(arguments)))
    return reply.error(out_of_memory);
  invoke(spec, arguments, reply);
}

void execution::invoke(const command_spec& spec, arguments_view arguments, reply_builder& reply,
                       std::size_t used_bytes) {
  const auto from = reply.size();
  reply_end = from + reply_bytes_max - std::min<std::size_t>(used_bytes, reply_bytes_max);
  if (spec.kind == command_kind::write && is_event_enabled(*this, 'n')) {
    missing_keys.clear();
    for_each_key_argument(spec, arguments, [this](std::string_view key) {
      if (!look(key)) missing_keys.emplace(database, key);
    });
  }
  walked_max = budget.walked_max(walked, arguments.size());
  try {
    run_within_budget(*this, spec, arguments, reply);
  } catch (const command_error& error) {
    reply.cut(from);
    reply.error(error.text);
  } catch (const needs_log_entry&) {
    is_overdue = true;
  }
}

bool execution::enable_types() const {
  if (rules() < store_rules::fourth) return false;
  if (changes && !state.settings->is_typed) make_store_typed();
  return true;
}

void execution::make_store_typed() const {
  change_settings([](store_settings& settings) { settings.is_typed = true; });
  changes->keep_large_replies();
}

const command_spec* execution::command_in(arguments_view words) const {
  const auto* spec = find_command(words);
  if (!spec || !spec->has(trait::typed) || enable_types()) return spec;
  const auto* container = find_command(words[0]);
  return container->has(trait::typed) ? nullptr : container;
}

keyspace& execution::keys() const {
  if (!changes) throw needs_log_entry{};
  return changes->writable_database(database);
}

const collection& execution::look(std::string_view key, value_kind kind) {
  return elements_of_kind(look(key), kind);
}

const collection& execution::read(std::string_view key, value_kind kind) {
  return elements_of_kind(read(key), kind);
}

void execution::edit_collection(std::string_view key, value_kind kind, std::string_view event,
                                const std::function<bool(collection&)>& change) {
  const auto size_before = look(key, kind).ordered.size();
  bool has_changed = false, is_empty = false;
  const auto observed_change = [&](collection& elements) {
    has_changed = change(elements);
    is_empty = elements.empty();
    if (type_for(kind).is_awaited && elements.ordered.size() > size_before) wake_waiters(key);
    return has_changed;
  };
  keys().edit(key, kind, std::cref(observed_change));
  if (has_changed && !event.empty()) notify(type_for(kind).event_class, event, key);
  if (has_changed && is_empty) notify('g', "del", key);
}

void execution::store(std::string_view key, value_kind kind, const collection& elements,
                      std::string_view event) {
  if (elements.empty()) {
    remove(key);
    return;
  }
  if (!admits_generated_bytes(*this, elements.bytes(), stored_bytes(key))) fail(out_of_memory);
  keys().put_collection(key, kind, elements);
  wake_waiters(key);
  notify(type_for(kind).event_class, event, key);
}

bool execution::remove(std::string_view key) {
  if (!look(key)) return false;
  notify('g', "del", key);
  return keys().erase(key);
}

void execution::notify(char event_class, std::string_view event, std::string_view key) {
  if (state.settings->keyspace_events.empty()) return;
  if (!missing_keys.empty() && missing_keys.erase({database, std::string{key}}) > 0) notify('n', "new", key);
  if (!is_event_enabled(*this, event_class)) return;
  const auto send = [this](std::string channel, std::string_view subject, std::string_view text) {
    channel.append(std::to_string(database)).append("__:").append(subject);
    published.push_back({++changes->messages, false, std::move(channel), std::string{text}});
  };
  if (is_event_enabled(*this, 'K')) send("__keyspace@", key, event);
  if (is_event_enabled(*this, 'E')) send("__keyevent@", event, key);
}

void execution::emit(reply_builder& reply, std::string_view element) {
  traverse(1);
  reply.bulk(element);
  require_reply_room(reply);
}

void execution::require_reply_room(const reply_builder& reply, std::size_t bytes) const {
  if (reply.size() + bytes > reply_end)
    fail(limit_error("ERR the reply exceeds " + std::to_string(reply_bytes_max) +
                     " bytes: ask for fewer elements at once; nothing was done"));
}

void execution::traverse(std::size_t elements) {
  if (walked + elements > walked_max)
    fail(
        limit_error("ERR the command needs too much work for the size of its data: use fewer keys, shorter "
                    "patterns or names, or a smaller transaction; nothing was done"));
  walked += elements;
}

void execution::traverse_text(std::size_t bytes) {
  constexpr std::size_t bytes_per_element = 256;
  if (header.is_bounded) traverse(bytes / bytes_per_element);
}

void execution::require_memory(std::uint64_t new_bytes, std::uint64_t old_bytes) const {
  if (new_bytes > old_bytes && !budget.admits(state.bytes() + new_bytes - old_bytes))
    fail(limit_error(budget.growth_error()));
}

std::size_t execution::stored_bytes(std::string_view key) const {
  const auto* found = selected().look(key);
  return found ? found->value_bytes() : 0;
}

std::string execution::limit_error(std::string_view text) const {
  has_met_limit = true;
  return std::string{text};
}

void execution::change_settings(const std::function<void(store_settings&)>& change) const {
  auto next = std::make_shared<store_settings>(*state.settings);
  change(*next);
  ++next->revision;
  changes->settings = std::move(next);
}

std::string execution::too_long() const {
  return limit_error("ERR string exceeds maximum allowed size (" + std::to_string(limits.value_bytes_max) +
                     " bytes)");
}

bool execution::refuses_reply(reply_builder& reply, std::size_t from, std::string_view advice) const {
  if (reply.size() - from <= reply_bytes_max) return false;
  reply.cut(from);
  reply.error(limit_error("ERR the reply exceeds " + std::to_string(reply_bytes_max) +
                          " bytes: " + std::string{advice}));
  return true;
}

}  // namespace bulwark::kv
