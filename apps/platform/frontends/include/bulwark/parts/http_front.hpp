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
#include "bulwark/parts/http_routes.hpp"

namespace bulwark {

/// What a front offers, made once its node runs.
using http_offer = std::function<std::vector<http_route>(const services& names)>;

/// HTTP/1.1 with JSON, and an OpenAPI page; see docs/fronts.md. Only what is offered can be called.
[[nodiscard]] application_part http_front(std::vector<http_offer> offers, front_options options = {});

namespace detail {

/// The front's own limit is what counts.
inline constexpr duration offer_limit = std::chrono::hours{1};

/// Throws std::invalid_argument with `name` and the error.
[[nodiscard]] caf::actor offered(const caf::expected<caf::actor>& found, const std::string& name);

template <class Message, class... Commands>
constexpr bool is_among(consensus::message_list<Commands...>) {
  return (std::is_same_v<Message, Commands> || ...);
}

/// `send(call, message)` gives a later<Answer>.
template <class Message, class Answer, class Send>
http_route route_for(const std::string& below, bool is_once, Send send) {
  constexpr bool has_field = requires(Message one) { one.idempotency_key = std::string{}; };
  return {.path = below + '/' + std::string{short_name_of_type<Message>()},
          .request_schema = json_schema<Message>(),
          .answer_schema = json_schema<Answer>(),
          .takes_idempotency_key = is_once || has_field,
          .call = [send = std::move(send)](const http_call& call) {
            auto what = from_json<Message>(call.body);
            if constexpr (has_field)
              if (!call.idempotency_key.empty()) what.idempotency_key = call.idempotency_key;
            return send(call, std::move(what)).then([](const Answer& got) { return as_json(got); });
          }};
}

struct job_in_json {
  std::string kind;
  json_value input_schema;
  json_value output_schema;
  packed (*read_input)(const json_value&);
  json_value (*write_output)(const packed&);
};
[[nodiscard]] std::vector<http_route> job_routes(const job_queue& all, const job_in_json& kind);

}  // namespace detail

/// POST BELOW/MESSAGE asks this actor.
template <class Message>
[[nodiscard]] http_route actor_route(const std::string& below, caf::actor whom) {
  return detail::route_for<Message, answer_to<Message>>(
      below, false, [whom = std::move(whom)](const http_call&, Message what) {
        return ask(whom, detail::offer_limit, std::move(what));
      });
}

/// POST /services/NAME/MESSAGE asks an instance of that service, rather here than on another node.
template <class... Messages>
[[nodiscard]] http_offer offer(std::string name) {
  return [name = std::move(name)](const services& names) {
    auto near = patient_router();
    near.policy.kind = routing_kind::least_loaded;
    near.remote_weight = 0.25;  // the way to another node costs more than most handlers
    return std::vector{
        actor_route<Messages>("/services/" + name, detail::offered(names.router(name, near), name))...};
  };
}

/// POST /keyed/NAME/KEY/MESSAGE asks the actor of that key.
template <class... Messages>
[[nodiscard]] http_offer offer_keyed(std::string name) {
  return [name = std::move(name)](const services& names) {
    const auto send = [all = names.keyed(name)](const http_call& call, auto what) {
      if (call.idempotency_key.empty()) return ask(all[call.key], detail::offer_limit, std::move(what));
      return ask_once(all[call.key], detail::offer_limit, call.idempotency_key, std::move(what));
    };
    return std::vector{
        detail::route_for<Messages, answer_to<Messages>>("/keyed/" + name + "/{key}", true, send)...};
  };
}

/// POST /states/NAME/MESSAGE for commands and queries of a replicated state.
template <consensus::replicable State, class... Messages>
[[nodiscard]] http_offer offer_state(std::string name) {
  return [name = std::move(name)](const services& names) {
    const auto route = [&, state = consensus::ties_of(names, name).state]<class Message>(const Message*) {
      const auto below = "/states/" + name;
      if constexpr (detail::is_among<Message>(typename State::commands{})) {
        using reply = consensus::detail::reply_of_command<State, Message>;
        const auto client = below + '/' + std::string{detail::short_name_of_type<Message>()} + ' ';
        auto command =
            detail::route_for<Message, reply>(below, true, [=](const http_call& call, Message what) {
              if (call.idempotency_key.empty())
                return ask<reply>(state, detail::offer_limit, std::move(what));
              return ask<reply>(state, detail::offer_limit,
                                consensus::session_key{client + call.idempotency_key, 1}, std::move(what));
            });
        command.uses_session = true;
        return command;
      } else {
        using reply = consensus::detail::reply_of_query<State, Message>;
        return detail::route_for<Message, reply>(below, true, [=](const http_call&, Message what) {
          return ask<reply>(state, detail::offer_limit, std::move(what));
        });
      }
    };
    return std::vector{route(static_cast<const Messages*>(nullptr))...};
  };
}

/// POST /jobs/KIND submits one, GET /jobs/KIND/ID tells what has become of it.
template <class Job>
[[nodiscard]] std::vector<http_route> job_routes(const job_queue& all) {
  return detail::job_routes(
      all, {detail::job_kind_name<Job>(), json_schema<Job>(), json_schema<answer_to<Job>>(),
            [](const json_value& body) { return pack(from_json<Job>(body)); },
            [](const packed& got) { return as_json(detail::unpack_result<answer_to<Job>>(got)); }});
}

template <class Job>
[[nodiscard]] http_offer offer_job() {
  return [](const services& names) { return job_routes<Job>(job_queue{names}); };
}

}  // namespace bulwark
