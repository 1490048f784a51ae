// SPDX-License-Identifier: BSD-3-Clause
#include "control.hpp"

#include <caf/all.hpp>
#include <utility>

#include "control_actor.hpp"
#include "group_json.hpp"
#include "json_parcel.hpp"
#include "node/audit/audit_actor.hpp"

namespace bulwark::node {

using nlohmann::json;

namespace {

/// Counts as one of `open` until its last copy is gone.
reply_function counted(reply_function reply, const std::shared_ptr<std::atomic<std::size_t>>& open) {
  ++*open;
  const std::shared_ptr<void> share{nullptr, [open](void*) { --*open; }};
  return [reply = std::move(reply), share](json answer) { reply(std::move(answer)); };
}

}  // namespace

json ask_another(const std::string& reason) {
  auto refusal = failure(reason);
  refusal["ask_another"] = true;
  return refusal;
}

caf::behavior control_actor::make_behavior() {
  // A weak address: the socket must not keep its own actor alive.
  const auto self = caf::actor_cast<caf::actor_addr>(this);
  const auto pass_on = [self, facts = options_.facts, asks = options_.open_asks, audit = options_.audit,
                        operations = options_.operations](json request, reply_function reply) {
    if (const auto* operation = operations->find(request["do"].get<std::string>(), transport::socket)) {
      if (const auto* handler = std::get_if<direct_handler>(&operation->handler))
        return reply(run_audited(audit, describe_change(*operation, request, transport::socket),
                                 [&] { return (*handler)(request); }));
      if (operation->delays_drain) {
        // Counted first: a node that stops says so first, and then looks at the count.
        reply = counted(std::move(reply), asks);
        // Not left to the actor, which may end before it comes to that.
        if (facts->phase == node_phase::draining) return reply(ask_another("the node is about to stop"));
      }
    }
    if (const auto actor = caf::actor_cast<caf::actor>(self))
      caf::anon_send(actor, operation_call{std::move(request), std::move(reply)});
    else
      reply(failure("the node is stopping"));
  };
  socket_ = std::make_unique<control_socket>(options_.directory, pass_on);
  return {[this](operation_call& call) { dispatch(call); },
          [this](json_parcel& parcel) -> caf::result<json_parcel> {
            auto promise = make_response_promise<json_parcel>();
            operation_call call{
                std::move(parcel.what),
                [promise](json response) mutable { promise.deliver(json_parcel{std::move(response)}); },
                parcel.via};
            dispatch(call);
            return promise;
          }};
}

void control_actor::dispatch(operation_call& call) {
  const auto verb = call.request["do"].get<std::string>();
  const auto* operation = options_.operations->find(verb, call.via);
  const auto* handler = operation ? std::get_if<actor_handler>(&operation->handler) : nullptr;
  if (!handler)
    return call.reply(
        failure("\"" + verb + "\" is not understood; expected " + options_.operations->list_names(call.via)));
  const auto entry = call.is_audited ? std::nullopt : describe_change(*operation, call.request, call.via);
  call.is_audited = true;
  if (!entry) return (*handler)(*this, call);
  call.reply = [audit = options_.audit, entry, reply = std::move(call.reply)](json response) {
    caf::anon_send(audit, entry->answered_by(response));
    reply(std::move(response));
  };
  const auto run = [this, handler, waiting = std::make_shared<operation_call>(std::move(call))] {
    (*handler)(*this, *waiting);
  };
  request(options_.audit, audit_wait, *entry)
      .then([run](bool) { run(); }, [run](const caf::error&) { run(); });
}

caf::actor spawn_control(caf::actor_system& system, control_options options) {
  return system.spawn<control_actor>(std::move(options));
}

}  // namespace bulwark::node
