// SPDX-License-Identifier: BSD-3-Clause
// The parts of the templates in rest.hpp that do not depend on the types of an application.
#include "bulwark/actors/task_functions.hpp"
#include "bulwark/parts/rest.hpp"
#include "frontends/json_text.hpp"

namespace bulwark::rest::internal {

namespace {

endpoint::definition definition_of(const std::string& pattern, const route_types& types,
                                   std::function<endpoint::handler(const services&)> make_handler) {
  return {pattern, types.message_schema, types.answer_schema, std::move(make_handler)};
}

caf::expected<http_answer> convert_or_fail(const void* result, response_function convert,
                                           json_style style) try {
  return style.apply([&] { return convert(result); });
} catch (...) {
  return error_of_exception(std::current_exception());
}

}  // namespace

http_answer json_response(const json_value& body, unsigned status, const http_headers& headers) {
  return {.status = status, .body = json_text_of(body), .headers = headers};
}

std::function<endpoint::handler(const services&)> on_every_node(endpoint::handler handler) {
  return [shared = std::move(handler)](const services&) { return shared; };
}

later<http_answer> respond_with(const detail::untyped_task& task, response_function convert,
                                json_style style) {
  auto start = [task, convert, style](const asking& context, const detail::receiver_ptr& rest) {
    task.start(context, detail::receiver_of([rest, convert, style](void* result, caf::error error) {
                 if (!result) return rest->receive(nullptr, std::move(error));
                 auto answer = convert_or_fail(result, convert, style);
                 if (!answer) return rest->receive(nullptr, std::move(answer.error()));
                 rest->receive(&*answer, {});
               }));
  };
  return {detail::yielding_its_type{}, detail::task_of(true, std::move(start))};
}

endpoint function_route(const std::string& pattern, const route_types& types,
                        const route_function& function) {
  const auto run = [function, convert = types.convert](const request& call) {
    return respond_with(function(call), convert, call.style);
  };
  return endpoint{definition_of(pattern, types, on_every_node(run))};
}

endpoint keyed_route(const std::string& pattern, const std::string& service_name, const std::string& key,
                     const message_route& route, detail::untyped_task::conversion unpack_answer) {
  auto defined = definition_of(pattern, route.types, [=](const services& names) -> endpoint::handler {
    return [key, route, unpack_answer, actors = names.keyed(service_name)](const request& call) {
      auto content = route.read(call);
      const auto name = call.expand(key);
      const auto task =
          call.idempotency_key.empty()
              ? detail::untyped_ask_key(actors, name, detail::offer_limit, std::move(content), route.send)
              : detail::call_key_once(actors, name, call, std::move(content)).untyped().then(unpack_answer);
      return respond_with(task, route.types.convert, call.style);
    };
  });
  defined.receiver = key;
  defined.resource = "/keyed/" + service_name;
  return endpoint{std::move(defined)}.deduplicates();
}

endpoint service_route(const std::string& pattern, const std::string& service_name,
                       const message_route& route) {
  auto defined = definition_of(pattern, route.types, [=](const services& names) -> endpoint::handler {
    return [route, router = detail::offered_router(names, service_name)](const request& call) {
      return respond_with(detail::untyped_ask(router, detail::offer_limit, route.read(call), route.send),
                          route.types.convert, call.style);
    };
  });
  defined.receiver = "";
  defined.resource = "/services/" + service_name;
  return endpoint{std::move(defined)};
}

}  // namespace bulwark::rest::internal
