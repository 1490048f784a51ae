// SPDX-License-Identifier: BSD-3-Clause
#include "watched_store.hpp"

#include <functional>
#include <vector>

#include "bulwark/kv/core/batch.hpp"

namespace bulwark::test {

using consensus::bytes;

namespace {

constexpr std::int64_t initial_wall_ms = 1'800'000'000'000;

}  // namespace

std::optional<std::size_t> write_shown_in(std::string_view answer) {
  std::size_t executed = 0;
  std::string text;
  if (!kv::read_executed(answer, executed) || !kv::render(answer, kv::protocol::resp3, text) ||
      text[0] != '$')
    return std::nullopt;
  return std::stoull(text.substr(text.find('\n') + 1));
}

watched_store::watched_store(store_watch& watch, node_clocks clocks,
                             std::unique_ptr<consensus::state_machine> registers)
    : watch_{watch},
      clocks_{clocks},
      registers_{std::move(registers)},
      store_{{}, {.life = clocks.life, .now = [this] { return read_clocks(); }}} {}

instant watched_store::steady() const { return read_clocks().steady; }

kv::clock_reading watched_store::read_clocks() const {
  const auto passed = clocks_stand_at_.value_or(watch_.group.now()).time_since_epoch();
  return {
      instant{clocks_.steady_ahead + std::chrono::floor<duration>(passed * clocks_.steady_rate)},
      initial_wall_ms + std::chrono::floor<std::chrono::milliseconds>(passed + *clocks_.wall_error).count()};
}

node_position watched_store::position() const {
  return {clocks_.life, watch_.group.now(), *clocks_.wall_error, applied_, applied_at_, is_cold_};
}

void watched_store::stamp(bytes& batch) {
  store_.stamp(batch);
  auto stamp = kv::batch_reader{batch}.header().stamp;
  watch_.stamps.emplace(std::pair{stamp.life, stamp.salt}, position());
  switch (watch_.rule) {
    case clock_rule::leader_goes_by_its_wall_clock: stamp.time = stamp.wall; break;
    case clock_rule::each_new_leader_trusts_its_wall_clock: stamp.trusts_wall = true; break;
    case clock_rule::no_leader_trusts_its_wall_clock: stamp.trusts_wall = false; break;
    case clock_rule::new_leader_goes_on_where_the_log_stands:
      if (store_.state().clock.life != life()) stamp.time = 0;
      break;
    default: return;
  }
  kv::put_stamp(batch, stamp);
}

bytes watched_store::apply(const bytes& batch) {
  kv::batch_reader in{batch};
  const auto stamp = in.header().stamp;
  kv::command_id id{};
  std::vector<std::string_view> arguments;
  in.next(id, arguments);
  auto stamped = batch;
  if (watch_.rule == clock_rule::each_replica_stamps_for_itself) store_.stamp(stamped);
  auto answer = store_.apply(stamped);
  if (applied_ == watch_.checker.logged()) {
    watch_.checker.on_logged(watch_.stamps.at({stamp.life, stamp.salt}));
    check_keys(arguments.at(0));
  }
  if (id == kv::command_id::tick && arguments.at(0) == std::to_string(life())) is_cold_ = false;
  advance_to(applied_ + 1);
  registers_->apply("applied " + std::to_string(applied_));
  registers_->apply("digest " + digest());
  return answer;
}

void watched_store::check_keys(std::string_view key) {
  const auto write_in = [this](std::string_view name) -> std::optional<std::size_t> {
    const auto* found = store_.keys().look(name);
    if (!found || found->has_ended(store_.state().clock.time)) return std::nullopt;
    return std::stoull(std::string{found->value()});
  };
  const auto now = watch_.group.now();
  std::erase_if(watch_.living, [&](const auto& entry) {
    const bool is_gone = write_in(entry.first) != entry.second;
    if (is_gone) {
      watch_.checker.on_gone(entry.second, now, "has left the state");
    } else {
      watch_.checker.on_kept(entry.second);
    }
    return is_gone;
  });
  if (const auto write = write_in(key); write && watch_.living.emplace(key, *write).second)
    watch_.checker.on_set(*write, now);
}

void watched_store::advance_to(std::size_t applied) {
  const auto before = std::exchange(applied_, applied);
  applied_at_ = watch_.group.now();
  if (store_.state().clock.life == life()) is_cold_ = false;
  watch_.checker.on_advanced(position(), before);
}

bytes watched_store::query(const bytes& batch) const {
  if (watch_.rule == clock_rule::reads_go_by_the_last_entry) clocks_stand_at_ = applied_at_;
  auto answer = store_.query(batch);
  clocks_stand_at_.reset();
  if (const auto write = write_shown_in(answer)) watch_.checker.on_shown(*write, position());
  return answer;
}

std::string watched_store::digest() const { return std::to_string(std::hash<bytes>{}(*store_.save())); }

std::optional<bytes> watched_store::save() const {
  bytes saved;
  wire_writer{saved}.write(*registers_->save(), *store_.save());
  return saved;
}

bool watched_store::restore(std::string_view saved) {
  wire_reader in{saved};
  if (!registers_->restore(in.take<std::string_view>()) || !store_.restore(in.take<std::string_view>()))
    return false;
  advance_to(std::stoull("0" + registers_->query("applied")));
  watch_.group.found().expect(applied_ == 0 || digest() == registers_->query("digest"),
                              "a snapshot has given another state than was saved");
  return true;
}

}  // namespace bulwark::test
