// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gmock/gmock.h>
#include <deque>

#include "bulwark/consensus/core/key_table.hpp"
#include "core/keys/host_core.hpp"

namespace bulwark::consensus::keys::simulation {

using namespace std::chrono_literals;

inline packed state_of_size(std::size_t size) { return {"", std::string(size, 'x')}; }
inline lock_operation step_of(std::uint64_t attempt, key_control::lock_step step) {
  return {step, {"name", 1, attempt}, 2s, 1};
}

/// Drives one host_core event by event, against a real table, and records its effects as lines of text.
class scripted_host : public testing::Test, private host_effects {
 protected:
  void start() {
    core_.emplace(settings, static_cast<host_effects&>(*this), 1);
    sync();
  }
  host_core& core() {
    core_->observe({.now = now, .is_disk_short = is_disk_short});
    return *core_;
  }

  void send(const std::string& key, request_kind kind = {},
            const std::function<void(key_request&)>& adjust = {}) {
    auto request = make_request();
    request->key = key;
    request->kind = std::move(kind);
    if (adjust) adjust(*request);
    if (!core().accepts(*request)) return reroute(std::move(request));
    core().admit(std::move(request));
    read();
  }
  void read() {
    while (!delays_reads && core().needs_read(row_source::replica))
      core().end_read(row_source::replica,
                      (lagging_replica ? *lagging_replica : table)
                          .answer(core().begin_read(row_source::replica, batch_bytes_max)));
  }
  void finish(const std::string& key, turn_result result = {}) {
    core().on_turn_finished(key, std::move(result));
  }

  /// Runs a whole request, and returns the effects of its result.
  std::string call(const std::string& key, turn_result result = {}, request_kind kind = {}) {
    send(key, std::move(kind));
    sync();
    if (const auto* active = core().find(key); active && active->actor.turn()) {
      effects();
      finish(key, std::move(result));
      sync();
    }
    return effects();
  }

  std::string offer(const std::string& key, turn_result change) {
    call(key, {}, step_of(1, key_control::lock_step::acquire));
    call(key, std::move(change), step_of(1, key_control::lock_step::call));
    return call(key, {}, step_of(1, key_control::lock_step::offer));
  }
  lock_operation commit_last_offer() {
    auto notice = step_of(1, key_control::lock_step::committed);
    notice.revision = table.apply(commit_saves{{last_offer.change}});
    return notice;
  }
  void read_from_leader() {
    core().end_read(row_source::leader, table.answer(core().begin_read(row_source::leader, batch_bytes_max)));
  }
  exchange begin_exchange(std::size_t bytes_max = batch_bytes_max) {
    exchange command{.host = {1, 1, ++exchanges_}, .now_ms = time_of_day_ms(), .may_isolate = may_isolate};
    core().fill(command, bytes_max);
    if (!is_finalized) command.extension.knows_rows = false;
    return command;
  }
  void end_exchange(const exchange& command) {
    auto answer = table.apply(command);
    if (command.extension.renews_guard) ++guard;
    answer.extension.guard = guard;
    if (adjust_view) adjust_view(answer);
    core().settle(answer, now + holder_lease, {});
    read();
  }
  /// Lets killed actors exit, and makes exchanges until none is needed.
  void sync() {
    for (int round = 0; round == 0 || core().needs_exchange(); ++round) {
      ASSERT_LT(round, 20) << "the host never comes to rest";
      for (const auto& key : std::exchange(killed, {})) core().on_actor_exited(key);
      end_exchange(begin_exchange());
    }
  }
  /// The lease is renewed before the tick.
  std::string pass(duration time) {
    now += time;
    sync();
    core().tick(100);
    return effects();
  }

  /// Returns the effects since the last call, separated by semicolons.
  std::string effects() { return std::exchange(effects_, {}); }
  kept_key saved(const std::string& key) const {
    const auto& keys = table.kept.shards[shard_of(key)].keys;
    return keys.contains(key) ? keys.at(key) : kept_key{};
  }
  std::int64_t time_of_day_ms() const override { return now.time_since_epoch() / 1ms; }

  host_settings settings{"shop", 1h, 10s, 1h, 1h, 100, 1u << 30, 1u << 30};
  instant now{1h};
  key_table table;
  std::optional<key_table> lagging_replica;
  bool is_finalized = true, delays_reads = false, may_isolate = false, is_disk_short = false;
  std::uint64_t guard = 1;
  commit_offer last_offer;
  std::function<void(view&)> adjust_view;
  std::string_view lack_of_memory;
  std::vector<std::string> killed;
  std::vector<outgoing> transmitted;
  std::deque<key_control::deadlock_probe> probes;
  duration last_retry_delay{};

 private:
  static std::string text_of(const key_reply& answer) {
    constexpr std::array causes{"expired", "overloaded", "shed", "not handled", "try another host",
                                "invalid", "other type", "hung", "unknown",     "conflict"};
    if (const auto* error = std::get_if<host_error>(&answer))
      return causes.at(static_cast<std::size_t>(error->cause)) +
             (error->text.empty() ? "" : ", " + error->text);
    if (const auto* handled = std::get_if<handler_reply>(&answer))
      return handled->has_changed_key ? "changed" : "same";
    if (const auto* offer = std::get_if<std::shared_ptr<commit_offer>>(&answer))
      return std::array{"unchanged", "offered", "declined", "decided"}.at(
          static_cast<std::size_t>((*offer)->kind));
    if (const auto* flag = std::get_if<bool>(&answer)) return *flag ? "true" : "false";
    if (const auto* number = std::get_if<std::uint64_t>(&answer)) return std::to_string(*number);
    return std::holds_alternative<packed>(answer) ? "stored" : "done";
  }
  void note(const std::string& effect) { effects_ += (effects_.empty() ? "" : "; ") + effect; }

  void find_stale_keys(std::uint64_t, const key_data::check_rows&) override {}
  void read_elements(std::uint64_t, const key_data::read_elements&, duration) override {}
  void find_owners(const std::string&, std::uint64_t, const std::vector<std::string>&, duration) override {}
  std::string_view memory_problem() const override { return lack_of_memory; }
  key_request_ptr make_request() override { return std::make_unique<key_request>(); }
  void reply(const key_request& request, const key_reply& answer) override {
    if (const auto* offer = std::get_if<std::shared_ptr<commit_offer>>(&answer)) last_offer = **offer;
    if (!request.as<key_control::deadlock_probe>() && !request.as<due_reminder>())
      note(request.key + ": " + text_of(answer));
  }
  void reroute(key_request_ptr request) override {
    EXPECT_EQ(request->lookup, nullptr) << "the record may change on another host";
    note("reroute " + request->key);
  }
  bool run_handler(key_request& request, std::any& actor, const kept_key&, std::uint64_t) override {
    actor = request.key;
    note(request.as<due_reminder>() ? "remind " + request.as<due_reminder>()->name : "run " + request.key);
    return true;
  }
  void kill_actor(const std::any& actor) override {
    note("kill " + killed.emplace_back(std::any_cast<std::string>(actor)));
  }
  void transmit(const std::string&, const std::vector<outgoing>& entries, bool) override {
    transmitted.push_back(entries.back());
    note("send " + std::to_string(entries.size()) + " to " + entries.back().key);
  }
  void ask_arbiter(const std::string& key, const attempt_id&) override { note("inquire " + key); }
  void send_probe(key_control::deadlock_probe probe) override { probes.push_back(std::move(probe)); }
  void find_unfinished_keys(migration::shard_mask) override { note("search"); }
  void trace(key_request&, std::string_view, std::string_view reason) override { note(std::string{reason}); }
  void log_suspect(const std::string&) override { note("suspect"); }
  void log_failure(const key_request&, const key_reply&, duration retry_after) override {
    last_retry_delay = retry_after;
    note("log");
  }

  std::optional<host_core> core_;
  std::uint64_t exchanges_ = 0;
  std::string effects_;
};

}  // namespace bulwark::consensus::keys::simulation
