// SPDX-License-Identifier: BSD-3-Clause
#include "key_world.hpp"

#include "core/table/exchanges.hpp"

namespace bulwark::consensus::keys::simulation {

// Joint commands without parts need no machine.
key_world::key_world(std::uint64_t seed) : random{seed}, guards_{nullptr, {}} {}

void key_world::run_for(duration length) {
  const auto end = now + length;
  while (!events_.empty() && events_.begin()->first <= end) {
    const auto event = events_.extract(events_.begin());
    now = event.key();
    event.mapped()();
  }
  now = end;
}

template <class Command>
auto key_world::replicate(const Command& command) {
  const auto lag = has_faults ? up_to(chance(2) ? 3s : 30ms) : 0s;
  replica_busy_until_ = std::max(replica_busy_until_, now + lag);
  after(replica_busy_until_ - now, [this, command] { replica.apply(command); });
  auto reply = table.apply(command);
  for (const auto& saved : command.saves) model.check_growth(saved.key);
  return reply;
}

std::uint64_t key_world::commit(const std::vector<commit_offer>& offers) {
  joint_command joint;
  commit_saves command;
  for (const auto& offer : offers) {
    joint.required.push_back(offer.guard);
    command.saves.push_back(offer.change);
  }
  return read_joint_reply(guards_.apply(joint_payload(joint)))->is_applied ? replicate(command) : 0;
}

view key_world::apply(exchange command) {
  if (!is_finalized) command.extension.knows_rows = false;
  auto reply = replicate(command);
  joint_command joint;
  add_guards(command, joint);
  const auto guards = read_joint_reply(guards_.apply(joint_payload(joint)))->guards;
  if (reply.extension.revision > 0 && !guards.empty()) reply.extension.guard = guards.front();
  if (command.extension.renews_guard) ++seen["revoked"];
  for (const auto& change : command.extension.records) {
    model.check_growth(change.key);
    if (!change.patch.empty()) ++seen["patched"];
  }
  for (const auto& change : command.extension.requests)
    if (change.record == request_record{}) ++seen["expired"];
  const bool reads = needs_reads(command);
  if (reads) ++seen["exchanges that read"];
  if (reads || !command.extension.records.empty()) ++seen["rounds"];
  if (reply.is_dismissed) ++seen["evicted"];
  if (command.leaves) ++seen["left"];
  if (reply.loaded.size() > 1 && fault(30)) reply.loaded.resize(1);
  if (reply.requests.size() > 1 && fault(30)) reply.requests.resize(1);
  return reply;
}

void key_world::send(const std::string& key, request_kind kind, handler_script script,
                     const simulated_request::callback& on_reply) {
  auto request = std::make_unique<simulated_request>();
  request->key = key;
  request->kind = std::move(kind);
  request->start_by = now + 5s;
  request->script = std::move(script);
  ++open_requests;
  request->on_reply = [this, on_reply, is_answered = std::make_shared<bool>()](const key_reply& reply,
                                                                               const key_log* shown) {
    require(!std::exchange(*is_answered, true), "a request gets one reply");
    --open_requests;
    if (on_reply) on_reply(reply, shown);
  };
  route(std::move(request));
}

void key_world::route(std::unique_ptr<simulated_request> request) {
  if (now > request->start_by) return answer(*request, host_error{host_error::code::expired});
  const auto held = std::make_shared<std::unique_ptr<simulated_request>>(std::move(request));
  after(has_faults ? up_to(chance(5) ? 1s : 20ms) : 1ms, [this, held] {
    const auto owner = owner_of((*held)->key).host;
    hosts[owner == 0 || fault(30) ? random.below(hosts.size()) : owner - 1].receive(std::move(*held));
  });
}

void key_world::answer(const simulated_request& request, const key_reply& reply) {
  if (!request.on_reply) return;
  const auto* error = std::get_if<host_error>(&reply);
  const auto* shown = !error && request.shown ? &*request.shown : nullptr;
  if (shown && !request.as<lock_operation>()) model.check_reply(request.key, request.at_arrival, *shown);
  if (const auto* stored = std::get_if<packed>(&reply)) model.check_reply(request.key, {}, stored->bytes);
  const bool may_be_saved = shown || (error && error->cause == host_error::code::unknown_outcome);
  if (request.as<plain_message>() && !may_be_saved) model.expect_never(request.script.appends);
  if (shown) ++seen["answered"];
  request.on_reply(reply, shown);
}

void key_world::send_decision(const std::string& key, const attempt_id& attempt) {
  using key_control::lock_step;
  send(key, lock_operation{decide(attempt, false) ? lock_step::commit : lock_step::abort, attempt}, {});
}

}  // namespace bulwark::consensus::keys::simulation
