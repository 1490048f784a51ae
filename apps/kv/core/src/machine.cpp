// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/machine.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/kv/core/batch.hpp"
#include "bulwark/kv/core/prefetch.hpp"
#include "commands/eviction.hpp"
#include "commands/execution.hpp"
#include "lengthy.hpp"
#include "state/dumps.hpp"

namespace bulwark::kv {

namespace {

constexpr std::size_t count_bytes = 4;
constexpr std::size_t batch_lines_max = 128;

/// Of the keys that have ended, so many go with each batch and more with each of its commands, so that
/// erasing keeps up with writing.
constexpr std::size_t erased_by_batch = 16;
constexpr std::size_t erased_by_command = 2;

void execute_numbered(execution& run, command_id id, arguments_view arguments, reply_builder& reply) {
  const auto* spec = find_command(id);
  if (spec == nullptr || (spec->has(trait::extended) && !run.header.is_extended) ||
      (spec->has(trait::typed) && !run.header.is_typed))
    return reply.error("ERR unknown command number " + std::to_string(static_cast<int>(id)));
  if (!arity_fits(*spec, arguments.size() + spec->name_words())) return reply.error(wrong_arity(*spec));
  if (spec->kind != command_kind::read && !run.changes &&
      !(run.may_block() && (spec->has(trait::blocking) || id == command_id::session)))
    return reply.error("ERR a write came as a read");
  run.database = run.header.database;
  run.returns_settings |= spec->has(trait::alone);
  if (run.changes && run.header.is_extended) {
    erase_expired(run, erased_by_command);
    make_room_for(run, *spec, arguments);
  }
  run.counts_subscribers = id == command_id::transaction;
  if (run.header.is_bounded)
    run.budget =
        command_budget{run.state.bytes(), run.memory_bound(), run.state.settings->policy, run.walked};
  run.execute(*spec, arguments, reply);
}

/// Runs the commands of a batch in order until the replies are large enough, or the time is in doubt.
template <class Execute>
consensus::bytes answer_batch(execution& run, batch_reader& batch, Execute execute) {
  std::string answer(count_bytes, '\0');
  reply_builder reply{answer};
  std::uint32_t executed = 0;
  command_id id{};
  std::vector<std::string_view> arguments;
  while (answer.size() < batch.limits().reply_bytes_stop + count_bytes && batch.next(id, arguments)) {
    const auto before = answer.size();
    execute(id, arguments, reply);
    if (run.is_overdue) {
      answer.resize(before);
      executed |= rest_by_log;
      break;
    }
    ++executed;
  }
  wire_writer{answer}.put_at(0, executed);
  if (run.returns_settings) run.state.settings->save(answer, run.acting_name);
  return answer;
}

/// The keys of the command that was read last and of all behind it.
void prefetch(const keyspace& keys, std::vector<std::string_view> arguments, batch_reader rest) {
  std::vector<std::string_view> all;
  all.reserve(32);
  command_id id{};
  do
    if (!arguments.empty()) all.push_back(arguments.front());
  while (rest.next(id, arguments));
  keys.prefetch(all);
}

constexpr std::string_view forget_answers_word = "forget-answers";

consensus::bytes tick_with(std::string_view argument) {
  batch_writer batch{{}, {.is_extended = true}};
  batch.add(command_id::tick, std::array{argument});
  return std::move(batch).take();
}

}  // namespace

consensus::bytes machine::tick(std::uint64_t life) { return tick_with(std::to_string(life)); }
consensus::bytes machine::forget_answers() { return tick_with(forget_answers_word); }

void machine::stamp(consensus::bytes& batch) {
  if (!around_.now) return;
  // From a node that is still reading its log. Without a stamp it could meet keys that ended long ago.
  if (state_.keys.is_extended() && is_plain_batch(batch))
    batch = without_first(batch, 0, {.is_extended = true});
  if (!is_extended_batch(batch)) return;
  put_stamp(batch, follower_.stamp(around_.now()));
  if (allows_bounded_batches()) mark_as_bounded(batch);
}

bool machine::allows_bounded_batches() const {
  return around_.allows_bounded_batches && around_.allows_bounded_batches();
}

consensus::bytes machine::apply(const consensus::bytes& batch) {
  // Each command tells where the next begins, so their reader would wait for one cache line after the other.
  prefetch_lines(batch, batch_lines_max);
  if (dumps_ && !dumps_->empty() && around_.now) dumps_->forget_idle(around_.now().steady);
  batch_reader in{batch};
  const auto& header = in.header();
  execution run{state_, &state_, in.limits(), header, around_.scripts.get()};
  run.on_denial = &around_.on_denial;
  run.around = &around_;
  if (const auto obstacle = upgrade_for(run); !obstacle.empty())
    return answer_batch(run, in, [&](command_id, const auto&, reply_builder& reply) {
      reply.error(std::string{lacks_upgrade} + ": " + obstacle);
    });
  const bool may_be_resent = header.identity.connection != 0;
  if (const auto earlier = may_be_resent ? state_.answers.find(header.identity) : std::nullopt)
    return consensus::bytes{*earlier};
  auto answer = execute_batch(run, in);
  if (state_.settings->is_typed) ++state_.batches;
  if (may_be_resent) state_.answers.put(header.identity, answer, state_.batches, run.now);
  // These numbers differ between replicas, so the cached answer must not contain them.
  for (const auto& [offset, count] : run.subscriber_counts) wire_writer{answer}.put_at(offset, count);
  report_effects(run);
  return answer;
}

/// A node that does not know such a batch does nothing, so no node may execute it.
std::string machine::upgrade_for(execution& run) {
  const bool adds_types = run.header.is_typed && !state_.settings->is_typed;
  if (adds_types && around_.obstacle_to_types)
    if (auto obstacle = around_.obstacle_to_types(); !obstacle.empty()) return obstacle;
  if (run.header.is_extended && !state_.keys.is_extended()) {
    if (auto obstacle = around_.obstacle ? around_.obstacle() : ""; !obstacle.empty()) return obstacle;
    state_.keys.extend();
    run.change_settings([](store_settings&) {});
  }
  if (adds_types) run.make_store_typed();
  return {};
}

consensus::bytes machine::execute_batch(execution& run, batch_reader& in) {
  const auto& header = run.header;
  if (header.is_extended) {
    state_.clock.take(header.stamp, state_.has_deadlines());
    run.dice = random_stream{header.stamp.life ^ random_stream::at(header.stamp.salt) ^ state_.revision()};
  }
  run.now = run.estimated_now = state_.clock.time;
  if (header.is_extended) erase_expired(run, erased_by_batch);
  bool is_first = true;
  return answer_batch(run, in, [&](command_id id, const auto& arguments, reply_builder& reply) {
    if (std::exchange(is_first, false) && !in.complete()) prefetch(run.selected(), arguments, in);
    if (id == command_id::tick && arguments.size() == 1) {
      if (arguments[0] == std::to_string(follower_.life())) follower_.anchor();
      if (arguments[0] == forget_answers_word) state_.answers.clear();
    }
    execute_numbered(run, id, arguments, reply);
  });
}

void machine::report_effects(execution& run) {
  const auto clean_up = [&run](std::uint8_t database, keyspace& keys) {
    keys.free_some_garbage();
    for (auto& key : keys.take_dropped_streams()) run.ready.keys.emplace_back(database, std::move(key));
  };
  clean_up(0, state_.keys);
  for (auto& [database, keys] : state_.other_databases) clean_up(database, keys);
  expired_ += run.expired;
  evicted_ += run.evicted;
  if (around_.on_read && run.hits + run.misses > 0) around_.on_read(run.hits, run.misses);
  publish();
  if (!run.published.empty() && around_.on_published)
    around_.on_published(std::make_shared<const std::vector<published_message>>(std::move(run.published)));
  if (around_.on_ready && (run.ready.includes_all || !run.ready.keys.empty())) around_.on_ready(run.ready);
}

consensus::bytes machine::query(const consensus::bytes& batch) const {
  batch_reader in{batch};
  auto header = in.header();
  header.is_bounded = header.is_extended && allows_bounded_batches();
  execution run{state_, nullptr, in.limits(), header, around_.scripts.get()};
  run.on_denial = &around_.on_denial;
  run.around = &around_;
  run.now = run.estimated_now = state_.clock.time;
  if (around_.now && (in.header().is_extended || state_.has_deadlines())) {
    const auto now = around_.now();
    run.estimated_now = std::max(run.now, follower_.reckon(now));
    run.asked = now.steady;
  }
  if (!dumps_) dumps_ = std::make_shared<dumps>();
  run.open_dumps = dumps_.get();
  // The client's node will not wake the client again for changes that it has already applied.
  run.is_overdue = run.may_block() && state_.batches < in.header().identity.sent_after;
  run.dice = random_stream{around_.life + ++questions_};
  auto answer = answer_batch(run, in, [&](command_id id, const auto& arguments, reply_builder& reply) {
    execute_numbered(run, id, arguments, reply);
  });
  if (around_.on_read) around_.on_read(run.hits, run.misses);
  return answer;
}

bool machine::may_take_long(std::string_view batch) const { return is_lengthy_batch(state_, batch); }

void machine::publish() {
  if (around_.now && state_.keys.is_extended()) follower_.saw(state_.clock, around_.now().steady);
  if (around_.on_settings && published_ != state_.settings) around_.on_settings(published_ = state_.settings);
  if (changed_) changed_(totals());
}

machine_totals machine::totals() const {
  constexpr std::int64_t day_ms = 86'400'000;
  machine_totals all{0, state_.bytes(), state_.revision(), 0, state_.scripts.scripts(), expired_, evicted_};
  const auto request_tick = [&](std::int64_t time) {
    const auto now = state_.clock.time;
    all.tick_due = std::min(all.tick_due, follower_.when(std::clamp(time, now - day_ms, now + day_ms) + 1));
  };
  state_.for_each_database([&](std::uint8_t database, const keyspace& keys) {
    all.keys += keys.size();
    all.ending += keys.ending();
    if (const auto* first = keys.next_to_end()) request_tick(first->deadline());
    if (keys.has_garbage()) request_tick(state_.clock.time);
    if (!state_.other_databases.empty()) all.databases.push_back({database, keys.size(), keys.ending()});
  });
  all.asks_the_time = state_.keys.is_extended() && !follower_.is_anchored();
  all.batches = state_.batches;
  return all;
}

std::uint64_t machine::hash() const {
  auto sum = state_.keys.hash();
  for (const auto& [database, keys] : state_.other_databases)
    sum += random_stream::at(keys.hash() + database);
  return sum;
}

}  // namespace bulwark::kv
