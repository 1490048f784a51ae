// SPDX-License-Identifier: BSD-3-Clause
#include "simulated_host.hpp"

#include "core/table/exchanges.hpp"

#include <algorithm>

#include "key_world.hpp"

namespace bulwark::consensus::keys::simulation {

simulated_host::simulated_host(key_world& world, std::uint64_t id)
    : world_{world},
      identity_{id, static_cast<std::uint32_t>(id)},
      core_{{.service = "logs",
             .idle = world.chance(50) ? 2s : 10ms,
             .turn_limit = 1s,
             .request_retention = 2min,
             .receipt_retention = 2min,
             .waiting_for_key_max = 24,
             .bytes_max = 1u << 30,
             .request_bytes_max = 1u << 30,
             .first_number = (1 + world.random.below(1000)) << 32,
             .is_preemptible = world.is_preemptible},
            *this,
            id} {
  post({}, [this] { tick(); });
}

void simulated_host::post(duration delay, const std::function<void()>& event) {
  world_.after(delay, [this, event] {
    if (!is_alive_) return;
    if (world_.now < frozen_until_) return post(frozen_until_ - world_.now, event);
    core_.observe({world_.now});
    event();
    flush();
  });
}

void simulated_host::receive(std::unique_ptr<simulated_request> request) {
  if (!is_alive_ || world_.now < frozen_until_) return world_.route(std::move(request));
  core_.observe({world_.now});
  if (!core_.accepts(*request)) return world_.route(std::move(request));
  request->at_arrival = world_.model.log_of(request->key);
  core_.admit(std::move(request));
  flush();
}

void simulated_host::freeze(duration length) { frozen_until_ = std::max(frozen_until_, world_.now + length); }

void simulated_host::cut_off(duration length) { cut_off_until_ = world_.now + length; }

void simulated_host::leave() {
  post({}, [this] {
    is_leaving_ = true;
    core_.leave();
  });
  post(5s, [this] { crash(); });
}

void simulated_host::crash() {
  if (!std::exchange(is_alive_, false)) return;
  core_.abandon();
  world_.after(world_.up_to(2s), [this] { world_.add_host(); });
}

void simulated_host::tick() {
  core_.tick(3);
  post(50ms, [this] { tick(); });
}

duration simulated_host::link_delay() {
  return std::max(cut_off_until_ - world_.now, duration::zero()) +
         world_.up_to(world_.fault(3) ? 400ms : 10ms);
}

void simulated_host::read(row_source source) {
  if (!is_alive_ || !core_.needs_read(source)) return;
  const auto query = core_.begin_read(source, world_.fault(30) ? 1 : batch_bytes_max);
  const bool is_local = source == row_source::replica;
  if (!query.keys.empty() || !query.requests.empty())
    ++world_.seen[is_local ? "local reads" : "remote reads"];
  if (is_local)
    return post(world_.up_to(1ms), [this, cached = read_cache(query)] { core_.end_cached_read(cached); });
  post(link_delay(), [this, found = world_.fault(3) ? found_rows{} : world_.table.answer(query)] {
    core_.end_read(row_source::leader, found);
  });
}

cached_rows simulated_host::read_cache(read_rows query) {
  if (world_.fault(3)) return {};
  const auto take_cold = [this](std::vector<std::string>& names) {
    std::vector<std::size_t> cold;
    auto all = std::exchange(names, {});
    for (std::size_t position = 0; position < all.size(); ++position) {
      if (world_.fault(25)) {
        cold.push_back(position);
      } else {
        names.push_back(std::move(all[position]));
      }
    }
    return cold;
  };
  cached_rows cached{.cold_keys = take_cold(query.keys), .cold_requests = take_cold(query.requests)};
  cached.are_timers_cold = query.finds_reminders && world_.fault(25);
  if (cached.are_timers_cold) query.finds_reminders = query.finds_expired = false;
  cached.found = world_.replica.answer(query);
  return cached;
}

void simulated_host::read_disk() {
  if (!is_alive_ || !core_.needs_cold_read()) return;
  ++world_.seen["reads from disk"];
  const auto read = core_.begin_cold_read(world_.fault(30) ? 1 : batch_bytes_max);
  const auto found = world_.fault(3) ? found_rows{} : world_.replica.answer(read.query);
  post(world_.up_to(30ms), [this, number = read.number, found] { core_.end_cold_read(number, found); });
}

void simulated_host::flush() {
  read(row_source::replica);
  read_disk();
  read(row_source::leader);
  if (!is_alive_ || is_exchanging_) return;
  if (!core_.needs_exchange() && core_.shards().ready_to_give_up().empty() &&
      world_.now < sent_at_ + holder_renewal)
    return;
  is_exchanging_ = true;
  sent_at_ = world_.now;
  ++identity_.turn;
  exchange command{.host = identity_,
                   .now_ms = time_of_day_ms(),
                   .silent = others_.silent(),
                   .drains = is_leaving_,
                   .may_isolate = true,
                   .token_floor = world_.token_floor};
  for (const auto& other : std::exchange(preempted_, {})) command.silent.push_back(other);
  core_.fill(command, world_.chance(30) ? 1 : batch_bytes_max);
  require(!core_.context().table.has_rows() || !needs_reads(command), "a table of version 7 reads no row");
  world_.after(link_delay(), [this, command] {
    auto table = world_.apply(command);
    if (command.leaves) table.is_dismissed = true;
    post(link_delay(), [this, table] { on_view(table); });
  });
}

void simulated_host::on_view(view table) {
  is_exchanging_ = false;
  if (table.is_dismissed) return crash();
  others_.saw(table.hosts, world_.now);
  for (const auto& other : table.hosts)
    if (other.id != identity_.id && std::ranges::count(table.extension.preemptible_hosts, other.id) > 0 &&
        world_.fault(1))
      preempted_.push_back(other);
  core_.settle(table, sent_at_ + holder_lease, {});
}

bool simulated_host::is_preempted() const {
  return world_.is_preemptible && !world_.table.kept.roll.holders.contains(identity_.id);
}

void simulated_host::require_ownership(const std::string& key) const {
  require(is_preempted() || world_.owner_of(key).host == identity_.id, "only the owner acts for a key");
}

std::int64_t simulated_host::time_of_day_ms() const { return world_.now.time_since_epoch() / 1ms; }

void simulated_host::reply(const key_request& request, const key_reply& answer) {
  world_.answer(static_cast<const simulated_request&>(request), answer);
}

void simulated_host::reroute(key_request_ptr request) {
  ++world_.seen["rerouted"];
  world_.route(std::unique_ptr<simulated_request>{static_cast<simulated_request*>(request.release())});
}

turn_result simulated_host::run_script(const handler_script& script, simulated_actor& actor) {
  if (!script.appends.empty()) actor.log += script.appends + ' ';
  turn_result result{.state = state_with(actor.log), .reply = {"", actor.log}};
  if (script.reminds) result.alarms = {{script.appends, time_of_day_ms() + world_.up_to(2s) / 1ms}};
  if (!script.sends_to.empty())
    result.outbox = {{.service = "logs", .key = script.sends_to, .value = {"", echo(script.appends)}}};
  return result;
}

bool simulated_host::run_handler(key_request& request, std::any& handle, const kept_key& record,
                                 std::uint64_t token) {
  auto& turn = static_cast<simulated_request&>(request);
  require_ownership(turn.key);
  require(
      token > 0 && token <= (is_preempted() ? world_.table.kept.version : world_.owner_of(turn.key).token),
      "a key has a token of its shard");
  require(world_.now <= turn.start_by, "an expired request does not run");
  if (const auto* due = turn.as<due_reminder>()) {
    require(record.alarms.at(0).due_ms <= time_of_day_ms(), "a reminder is not early");
    require(
        is_preempted() || !core_.context().table.has_rows() || world_.model.record_of(turn.key).is_reminding,
        "a reminder is announced");
    turn.script = {echo(due->name)};
    ++world_.seen["reminded"];
  }
  if (!handle.has_value()) {
    if (world_.fault(2)) return false;
    require(keys_with_actors_.insert(turn.key).second, "a key has one actor");
    handle = std::make_shared<simulated_actor>(simulated_actor{turn.key, log_in(record.state)});
  }
  const auto actor = std::any_cast<actor_ptr>(handle);
  require(actor->busy_until <= world_.now, "an actor has one turn");
  require(actor->log == log_in(record.state), "an actor has the state of its record");
  auto result = run_script(turn.script, *actor);
  const auto time = world_.up_to(world_.fault(1) ? 4s : 5ms);
  actor->busy_until = world_.now + time;
  if (world_.fault(2)) {
    kill_actor(handle);
    return true;
  }
  const bool is_repeated = turn.as<due_reminder>() || turn.as<outbox_message>() || turn.as<lock_operation>();
  if (world_.fault(3)) result.outcome = is_repeated ? handler_outcome::failed : handler_outcome::unusable;
  post(time, [this, actor, result] {
    auto* const running = static_cast<simulated_request*>(core_.find(actor->key)->actor.turn());
    if (!running) return;
    if (result.outcome == handler_outcome::succeeded) running->shown = actor->log;
    core_.on_turn_finished(actor->key, result);
  });
  return true;
}

void simulated_host::kill_actor(const std::any& handle) {
  const auto actor = std::any_cast<actor_ptr>(handle);
  if (std::exchange(actor->is_exiting, true)) return;
  post(std::max(actor->busy_until - world_.now, duration::zero()) + 1ms, [this, actor] {
    if (core_.find(actor->key)->actor.phase() == actor_phase::stuck) ++world_.seen["stuck"];
    keys_with_actors_.erase(actor->key);
    core_.on_actor_exited(actor->key);
  });
}

void simulated_host::transmit(const std::string& key, const std::vector<outgoing>& entries,
                              bool /*is_suspect*/) {
  require_ownership(key);
  const auto& entry = entries.at(0);
  require(world_.model.was_saved(key, entry.position), "a message is saved before it is sent");
  require(is_preempted() || std::ranges::count(world_.model.record_of(key).extension().outbox, entry.position,
                                               &outgoing::position) == 1,
          "a message that has left its outbox is not sent again");
  ++world_.seen["transmitted"];
  world_.send(entry.key, outbox_message{key, entry.position}, {entry.value.bytes},
              [this, key, entry](const key_reply& answer, const key_log*) {
                std::optional<attempt_failure> failure;
                if (!std::holds_alternative<empty_reply>(answer) || world_.fault(10))
                  failure = attempt_failure::handled;
                post({}, [=, this] { core_.on_transmitted(key, entry, failure); });
              });
}

void simulated_host::ask_arbiter(const std::string& key, const attempt_id& attempt) {
  require_ownership(key);
  ++world_.seen["inquired"];
  if (!world_.fault(30)) world_.send_decision(key, attempt);
}

void simulated_host::find_unfinished_keys(migration::shard_mask shards) {
  const auto page = world_.table.answer(key_listing::list_keys{.shards = shards});
  post(link_delay(), [this, page] {
    if (world_.fault(20)) return core_.on_search_failed();
    for (const auto& listed : page.keys) core_.on_unfinished_key(listed.key);
  });
}

}  // namespace bulwark::consensus::keys::simulation
