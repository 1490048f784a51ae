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
  if (spec == nullptr || (spec->has(trait::extended) && !run.header.is_extended))
    return reply.error("ERR unknown command number " + std::to_string(static_cast<int>(id)));
  if (!arity_fits(*spec, arguments.size() + spec->name_words())) return reply.error(wrong_arity(*spec));
  if (spec->kind != command_kind::read && !run.changes) return reply.error("ERR a write came as a read");
  run.returns_settings |= spec->has(trait::alone);
  if (run.changes && run.header.is_extended) {
    erase_expired(run, erased_by_command);
    if (spec->may_need_room()) make_room(run, bytes_in(arguments));
  }
  run.counts_subscribers = id == command_id::transaction;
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

}  // namespace

consensus::bytes machine::tick(std::uint64_t life) {
  batch_writer batch{{}, {.is_extended = true}};
  const auto asker = std::to_string(life);
  batch.add(command_id::tick, std::array<std::string_view, 1>{asker});
  return std::move(batch).take();
}

void machine::stamp(consensus::bytes& batch) {
  if (!around_.now) return;
  // From a node that is still reading its log. Without a stamp it could meet keys that ended long ago.
  if (state_.keys.is_extended() && is_plain_batch(batch))
    batch = without_first(batch, 0, {.is_extended = true});
  if (is_extended_batch(batch)) put_stamp(batch, follower_.stamp(around_.now()));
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
  if (header.is_extended && !state_.keys.is_extended()) {
    // A node that does not know such batches does nothing, so nobody may.
    if (const auto obstacle = around_.obstacle ? around_.obstacle() : ""; !obstacle.empty())
      return answer_batch(run, in, [&](command_id, const auto&, reply_builder& reply) {
        reply.error(std::string{lacks_upgrade} + ": " + obstacle);
      });
    state_.keys.extend();
    run.change_settings([](store_settings&) {});
  }
  if (header.is_extended) {
    state_.clock.take(header.stamp, state_.keys.ending() > 0);
    run.dice =
        random_stream{header.stamp.life ^ random_stream::at(header.stamp.salt) ^ state_.keys.revision()};
  }
  run.now = run.estimated_now = state_.clock.time;
  if (header.is_extended) erase_expired(run, erased_by_batch);
  bool is_first = true;
  auto answer = answer_batch(run, in, [&](command_id id, const auto& arguments, reply_builder& reply) {
    if (std::exchange(is_first, false) && !in.complete()) prefetch(state_.keys, arguments, in);
    if (id == command_id::tick && arguments.size() == 1 && arguments[0] == std::to_string(follower_.life()))
      follower_.anchor();
    execute_numbered(run, id, arguments, reply);
  });
  expired_ += run.expired;
  evicted_ += run.evicted;
  if (around_.on_read && run.hits + run.misses > 0) around_.on_read(run.hits, run.misses);
  publish();
  if (!run.published.empty() && around_.on_published)
    around_.on_published(std::make_shared<const std::vector<published_message>>(std::move(run.published)));
  return answer;
}

consensus::bytes machine::query(const consensus::bytes& batch) const {
  batch_reader in{batch};
  execution run{state_, nullptr, in.limits(), in.header(), around_.scripts.get()};
  run.on_denial = &around_.on_denial;
  run.around = &around_;
  run.now = run.estimated_now = state_.clock.time;
  if (around_.now && (in.header().is_extended || state_.keys.ending() > 0)) {
    const auto now = around_.now();
    run.estimated_now = std::max(run.now, follower_.reckon(now));
    run.asked = now.steady;
  }
  if (!dumps_) dumps_ = std::make_shared<dumps>();
  run.open_dumps = dumps_.get();
  run.dice = random_stream{around_.life + ++questions_};
  auto answer = answer_batch(run, in, [&](command_id id, const auto& arguments, reply_builder& reply) {
    execute_numbered(run, id, arguments, reply);
  });
  if (around_.on_read) around_.on_read(run.hits, run.misses);
  return answer;
}

bool machine::may_take_long(std::string_view batch) const { return is_lengthy_batch(batch); }

void machine::publish() {
  if (around_.now && state_.keys.is_extended()) follower_.saw(state_.clock, around_.now().steady);
  if (around_.on_settings && published_ != state_.settings) around_.on_settings(published_ = state_.settings);
  if (changed_) changed_(totals());
}

machine_totals machine::totals() const {
  constexpr std::int64_t day_ms = 86'400'000;
  const auto& keys = state_.keys;
  machine_totals all{keys.size(), keys.bytes(), keys.revision(), keys.ending(), state_.scripts.scripts(),
                     expired_,    evicted_};
  if (const auto* first = keys.next_to_end())
    all.tick_due = follower_.when(
        std::clamp(first->deadline(), state_.clock.time - day_ms, state_.clock.time + day_ms) + 1);
  all.asks_the_time = keys.is_extended() && !follower_.is_anchored();
  return all;
}

}  // namespace bulwark::kv
