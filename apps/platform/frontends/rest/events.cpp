// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/rest.hpp"
#include "frontends/json_text.hpp"
#include "frontends/streams/stream_source.hpp"

namespace bulwark::rest {

endpoint internal::make_events(const std::string& pattern, const std::string& topic_pattern,
                               const std::vector<event_type>& types) {
  const auto schema = [types] {
    json_value::list schemas;
    for (const auto& type : types) schemas.push_back(type.schema());
    return json_value{json_value::object{{"anyOf", {std::move(schemas)}}}};
  };
  const auto format = [types](json_style style,
                              const caf::message& content) -> std::optional<fronts::stream_event> {
    for (const auto& type : types)
      if (const auto data = style.apply([&] { return type.convert(content); }))
        return fronts::stream_event{type.name, json_text_of(*data)};
    return std::nullopt;
  };
  const auto subscribe = [pattern, topic_pattern, format](const request& call) -> later<http_answer> {
    const auto name = call.expand(topic_pattern);
    try {
      const fronts::stream_source source{
          pattern + ' ' + name, {call.names, name}, std::bind_front(format, call.style)};
      return http_answer{.headers = {{"Content-Type", "text/event-stream"}},
                         .stream = std::make_shared<const fronts::stream_source>(source)};
    } catch (const std::invalid_argument& problem) {
      return refuse(400, problem.what());
    }
  };
  const auto make_handler = [=](const services& names) -> endpoint::handler {
    static_cast<void>(topic{names, topic_pattern});  // This throws if the application has no topics.
    if (!pattern.starts_with("GET ") || types.empty())
      throw std::invalid_argument{"events need the method GET and at least one message type"};
    for (const auto& type : types)
      if (!detail::is_http_token(type.name) || type.name == "missed" || type.name == "alive" ||
          type.name == "open" || type.name == "error")
        throw std::invalid_argument{"an event cannot be called \"" + type.name +
                                    "\"; give its type another stable_name"};
    return subscribe;
  };
  return endpoint{{pattern, {}, schema, make_handler, topic_pattern, "text/event-stream"}};
}

}  // namespace bulwark::rest
