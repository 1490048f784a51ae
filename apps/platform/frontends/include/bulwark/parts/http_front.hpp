// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <chrono>
#include <functional>
#include <string>
#include <type_traits>
#include <utility>
#include <vector>

#include "bulwark/actors/ask.hpp"
#include "bulwark/consensus/application_part.hpp"
#include "bulwark/consensus/ask_once.hpp"
#include "bulwark/consensus/job_queue.hpp"
#include "bulwark/parts/front_options.hpp"
#include "bulwark/parts/http_offer.hpp"
#include "bulwark/parts/http_routes.hpp"
#include "bulwark/supervision/ask_key.hpp"

namespace bulwark {

/// Returns an HTTP/1.1 frontend with JSON bodies and an OpenAPI document. Clients can call only the offered
/// routes. See docs/fronts.md.
[[nodiscard]] application_part http_front(std::vector<http_offer> offers, front_options options = {});

namespace detail {

/// This timeout is long so that front_options::answer_limit takes effect first.
inline constexpr duration offer_limit = std::chrono::hours{1};

/// Returns the actor, or throws std::invalid_argument with `name` and the error.
[[nodiscard]] caf::actor offered(const caf::expected<caf::actor>& found, const std::string& name);

/// Returns the router of a service, which prefers the instance on this node. It throws like offered().
[[nodiscard]] caf::actor offered_router(const services& names, const std::string& name);

/// Marks the routes as those of a generic offer.
[[nodiscard]] std::vector<http_route> unscoped(const std::string& resource, std::vector<http_route> routes);

template <class Message>
Message message_in(const http_call& call) {
  return call.style.apply([&] { return from_json<Message>(call.body); });
}

/// Sends the content with the call's idempotency key.
[[nodiscard]] later<consensus::once::kept_answer> call_key_once(const keyed_ref& keys, std::string_view key,
                                                                const http_call& call, caf::message content);

template <class Message>
later<bulwark::answer_to<Message>> call_key(const keyed_ref& keys, std::string_view key,
                                            const http_call& call, Message message) {
  if (call.idempotency_key.empty()) return ask_key(keys, key, offer_limit, std::move(message));
  return consensus::once::decoded<Message>(call_key_once(keys, key, call, message_from(message)));
}

template <class Message, class... Commands>
constexpr bool is_among(consensus::message_list<Commands...>) {
  return (std::is_same_v<Message, Commands> || ...);
}

/// `send(call, message)` must return a later<Answer>.
template <class Message, class Answer, class Send>
http_route route_for(const std::string& prefix, bool deduplicates, Send send) {
  constexpr bool has_field = requires(Message message) { message.idempotency_key = std::string{}; };
  return {.path = prefix + '/' + std::string{short_name_of_type<Message>()},
          .request_schema = json_schema<Message>(),
          .answer_schema = json_schema<Answer>(),
          .takes_idempotency_key = deduplicates || has_field,
          .call = [send = std::move(send)](const http_call& call) {
            auto message = message_in<Message>(call);
            if constexpr (has_field)
              if (!call.idempotency_key.empty()) message.idempotency_key = call.idempotency_key;
            return send(call, std::move(message)).then([style = call.style](const Answer& result) {
              return style.apply([&] { return as_json(result); });
            });
          }};
}

struct job_in_json {
  std::string kind;
  json_value input_schema;
  json_value output_schema;
  packed (*read_input)(const json_value&);
  json_value (*write_output)(const packed&);
};
[[nodiscard]] std::vector<http_route> job_routes(const job_queue& queue, const job_in_json& kind);

}  // namespace detail

/// POST PREFIX/MESSAGE sends a request to the receiver.
template <class Message>
[[nodiscard]] http_route actor_route(const std::string& prefix, caf::actor receiver) {
  return detail::route_for<Message, answer_to<Message>>(
      prefix, false, [receiver = std::move(receiver)](const http_call&, Message message) {
        return ask(receiver, detail::offer_limit, std::move(message));
      });
}

/// POST /services/NAME/MESSAGE sends a request to an instance of the service, preferably on this node.
template <class... Messages>
[[nodiscard]] http_offer offer(std::string name) {
  return [name = std::move(name)](const services& names) {
    const auto prefix = "/services/" + name;
    return detail::unscoped(prefix, {actor_route<Messages>(prefix, detail::offered_router(names, name))...});
  };
}

/// POST /keyed/NAME/KEY/MESSAGE sends a request to the actor of the key.
template <class... Messages>
[[nodiscard]] http_offer offer_keyed(std::string name) {
  return [name = std::move(name)](const services& names) {
    const auto send = [actors = names.keyed(name)](const http_call& call, auto message) {
      return detail::call_key(actors, call.key, call, std::move(message));
    };
    return detail::unscoped("/keyed/" + name, {detail::route_for<Messages, answer_to<Messages>>(
                                                  "/keyed/" + name + "/{key}", true, send)...});
  };
}

/// POST /states/NAME/MESSAGE runs a command or a query on a replicated state.
template <consensus::replicable State, class... Messages>
[[nodiscard]] http_offer offer_state(std::string name) {
  return [name = std::move(name)](const services& names) {
    const auto route = [&, state = consensus::ties_of(names, name).state]<class Message>(const Message*) {
      const auto prefix = "/states/" + name;
      if constexpr (detail::is_among<Message>(typename State::commands{})) {
        using reply = consensus::detail::reply_of_command<State, Message>;
        const auto client = prefix + '/' + std::string{detail::short_name_of_type<Message>()} + ' ';
        auto command =
            detail::route_for<Message, reply>(prefix, true, [=](const http_call& call, Message message) {
              if (call.idempotency_key.empty())
                return ask<reply>(state, detail::offer_limit, std::move(message));
              return ask<reply>(state, detail::offer_limit,
                                consensus::session_key{client + call.idempotency_key, 1}, std::move(message));
            });
        command.uses_session = true;
        return command;
      } else {
        using reply = consensus::detail::reply_of_query<State, Message>;
        return detail::route_for<Message, reply>(prefix, true, [=](const http_call&, Message message) {
          return ask<reply>(state, detail::offer_limit, std::move(message));
        });
      }
    };
    return detail::unscoped("/states/" + name, {route(static_cast<const Messages*>(nullptr))...});
  };
}

/// POST /jobs/KIND submits a job, and GET /jobs/KIND/ID returns its state and result.
template <class Job>
[[nodiscard]] std::vector<http_route> job_routes(const job_queue& queue) {
  return detail::job_routes(
      queue, {detail::job_kind_name<Job>(), json_schema<Job>(), json_schema<answer_to<Job>>(),
              [](const json_value& body) { return pack(from_json<Job>(body)); },
              [](const packed& result) { return as_json(detail::unpack_result<answer_to<Job>>(result)); }});
}

template <class Job>
[[nodiscard]] http_offer offer_job() {
  return [](const services& names) { return job_routes<Job>(job_queue{names}); };
}

}  // namespace bulwark
