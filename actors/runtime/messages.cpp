// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/messages.hpp"

#include <caf/actor_system_config.hpp>
#include <caf/pec.hpp>

#include "asking/encoded_value.hpp"
#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/router_messages.hpp"
#include "refs/trace_header.hpp"

namespace bulwark {

std::string to_string(service_error error) {
  switch (error) {
    case service_error::none: return "none";
    case service_error::overloaded: return "overloaded";
    case service_error::no_worker: return "no_worker";
    case service_error::expired: return "expired";
    case service_error::poisoned: return "poisoned";
    case service_error::not_handled: return "not_handled";
    case service_error::fenced: return "fenced";
    case service_error::hung: return "hung";
    case service_error::partly_done: return "partly_done";
  }
  return "unknown";
}

namespace {

std::string service_meaning(std::uint8_t code) {
  switch (static_cast<service_error>(code)) {
    case service_error::none: break;
    case service_error::overloaded: return "the service's queue is full; retry later";
    case service_error::no_worker: return "no worker is available; retry later";
    case service_error::expired: return "the request waited too long for a worker and was not handled";
    case service_error::poisoned:
      return "every worker that received the message exited, so it is not delivered again";
    case service_error::not_handled:
      return "the receiver exited before it handled the request; it is safe to retry";
    case service_error::fenced:
      return "the node may no longer run the service and did not handle the request; it is safe to retry";
    case service_error::hung:
      return "the handler timed out and was abandoned; the request may have taken effect, or still may";
    case service_error::partly_done: return "some steps of the request were executed, but one was not";
  }
  return {};
}

std::string service_name(std::uint8_t code) { return to_string(static_cast<service_error>(code)); }

}  // namespace

void add_actors_messages(caf::actor_system_config& config) {
  add_messages<caf::id_block::bulwark_actors>(config);
  add_messages<caf::id_block::bulwark_routing>(config);
  add_messages<caf::id_block::bulwark_schemas>(config);
  add_messages<caf::id_block::bulwark_tracing>(config);
  add_messages<caf::id_block::bulwark_http_errors>(config);
  add_declared_messages(config);
  describe_errors(
      config, category_of<detail::http_error>,
      [](std::uint8_t code) { return to_string(detail::http_error{code}); },
      [](std::uint8_t) { return std::string{}; });
  describe_errors(config, category_of<service_error>, service_name, service_meaning);
  name_errors(category_of<caf::pec>,
              [](std::uint8_t code) { return caf::to_string(static_cast<caf::pec>(code)); });
}

}  // namespace bulwark

BULWARK_DEFINE_BLOCK(bulwark_actors)
BULWARK_DEFINE_BLOCK(bulwark_routing)
BULWARK_DEFINE_BLOCK(bulwark_schemas)
BULWARK_DEFINE_BLOCK(bulwark_tracing)
BULWARK_DEFINE_BLOCK(bulwark_http_errors)
