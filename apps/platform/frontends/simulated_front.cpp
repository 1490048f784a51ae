// SPDX-License-Identifier: BSD-3-Clause
#include "simulated_front.hpp"

#include "answer_watch.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/supervision/actor_child.hpp"

namespace bulwark::fronts {

namespace {

struct simulated_response {
  http_answer response;
};

struct simulated_request {
  using answer = simulated_response;
  http_request request;
};

}  // namespace

}  // namespace bulwark::fronts

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::fronts::simulated_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::fronts::simulated_response)

namespace bulwark::fronts {

namespace {

caf::behavior serve_simulated_clients(service_actor* self, const services& node,
                                      const request_handler& handler, duration answer_limit, bool is_http) {
  const auto watch = std::make_shared<answer_watch>(answer_limit);
  return handlers(self, [=](const simulated_request& incoming) -> later<simulated_response> {
    if (node.is_draining())
      return caf::make_error(service_error::not_handled, std::string{"the node is draining"});
    later<http_answer> watched{
        [watch, work = handler(incoming.request)](const asking& context, later<http_answer>::taker callback) {
          watch->start(context, work, std::move(callback));
        }};
    if (is_http) watched = watched.otherwise(http_routes::failure);
    return watched.to_the_end().then(
        [hold = node.hold_drain()](const http_answer& answer) { return simulated_response{answer}; });
  });
}

}  // namespace

child simulated_front(const std::string& name, const services& node, request_handler handler,
                      duration answer_limit) {
  auto frontend = actor_child(name + "-front", serve_simulated_clients, node, std::move(handler),
                              answer_limit, name == "http");
  frontend.ref = node.local("front/" + name);
  return frontend;
}

later<http_answer> ask_simulated_front(const std::string& name, const services& node, http_request request) {
  return ask(node.local("front/" + name), duration::max(), simulated_request{std::move(request)})
      .then([](const simulated_response& reply) { return reply.response; });
}

}  // namespace bulwark::fronts
