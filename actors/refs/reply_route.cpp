// SPDX-License-Identifier: BSD-3-Clause
#include "reply_route.hpp"

#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/limited_id.hpp"
#include "bulwark/actors/request_context.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/actors/tracing.hpp"
#include "runtime/elements.hpp"
#include "runtime/message_types.hpp"
#include "runtime/stand_in.hpp"
#include "schema_conversion.hpp"

namespace bulwark {

namespace {

class reply_route final : public stand_in {
 public:
  reply_route(caf::actor_config& config, caf::strong_actor_ptr requester, std::optional<delivery_id> name)
      : stand_in{config, std::move(requester)}, delivery{std::move(name)} {}

  using stand_in::enqueue;

  void enqueue(caf::mailbox_element_ptr element, actor_host host) override {
    const bool is_answer = element->mid.is_response();
    if (const auto type = find_unregistered(home_system(), std::as_const(*element).content());
        !type.empty()) {
      auto problem = unregistered_error(type);
      complain(type, "an answer to another node was not sent: " + error_text(problem));
      if (!is_answer) return refuse(*element, std::move(problem));
      element = new_element(std::move(element->sender), element->mid, caf::make_message(std::move(problem)));
    }
    if (is_answer && attaches_schemas) convert_answer(home_system(), element, attach_schemas);
    original()->enqueue(std::move(element), host);
    if (is_answer) has_answered(host);
  }

  const char* name() const override { return "bulwark.answer_way"; }

  const std::optional<delivery_id> delivery;
  request_context_registration registration;
  bool attaches_schemas = false;
};

}  // namespace

void watch_answer(caf::actor_system& system, caf::mailbox_element& request, std::optional<delivery_id> name,
                  bool attaches_schemas, const request_tracing::trace_context& trace) {
  if (!request.mid.is_request() || !request.sender) return;
  const auto timeout = limited_id::limit_in(request.mid.integer_value());
  if (!name && !timeout && request.sender->node() == system.node()) return;
  const auto proxy = make_proxy<reply_route>(system, std::move(request.sender), std::move(name));
  auto& route = proxy_behind<reply_route>(proxy);
  route.attaches_schemas = attaches_schemas;
  route.follow_original();
  if (timeout || trace) {
    request_context remote_context{.asker = caf::actor_cast<caf::actor_addr>(route.original()),
                                   .trace = trace};
    if (timeout) remote_context.deadline = system.clock().now() + *timeout;
    if (trace) remote_context.sent_at = steady_now();
    if (trace && !request_tracing::has_begun) request_tracing::has_begun = true;
    route.registration = {proxy.address(), request.mid,
                          std::make_shared<const request_context>(remote_context)};
  }
  request.sender = caf::actor_cast<caf::strong_actor_ptr>(proxy);
}

std::optional<delivery_id> name_of_delivery(const caf::strong_actor_ptr& sender) {
  const auto* proxy = sender ? dynamic_cast<const reply_route*>(sender->get()) : nullptr;
  return proxy ? proxy->delivery : std::nullopt;
}

}  // namespace bulwark
