// SPDX-License-Identifier: BSD-3-Clause
// The application that the scripts web*.py run.
#include "bulwark/actors/error_names.hpp"
#include "bulwark/parts/http_client.hpp"
#include "bulwark/program.hpp"
#include "web_app.hpp"

namespace web {

struct outgoing_call {
  std::string url{}, ca_file{}, proxy{};
  int timeout_ms = 5000;
};
BULWARK_FIELDS(outgoing_call)

later<std::string> call_server(const outgoing_call& call) {
  static std::map<std::string, http_client> clients;
  const http_client_options options{.ca_file = call.ca_file,
                                    .response_bytes_max = 1000,
                                    .proxy = call.proxy,
                                    .proxy_authorization = "Basic YTpi",
                                    .redirects_max = 3};
  const auto& client = clients.try_emplace(call.ca_file + call.proxy, options).first->second;
  return client.send({.method = "POST", .url = call.url, .body = "{}", .timeout = call.timeout_ms * 1ms})
      .then([](const incoming_response& response) { return response.body; })
      .otherwise([](const caf::error& cause) {
        return to_string(outcome_of(cause)) + (' ' + error_sentence(cause));
      });
}

}  // namespace web

int main(int argc, char** argv) {
  using namespace web;
  std::string site;
  const auto count_bytes = [](const rest::request& call) { return call.raw_body.size(); };
  const auto is_down = [](const rest::request&) { return caf::make_error(caf::sec::request_timeout); };
  front_options options{.read_timeout = 2s};
  if (std::getenv("SHORT_STREAMS")) options.stream_lifetime = 2s;  // NOLINT(concurrency-mt-unsafe)
  auto app = web_application({rest::route("POST /call", call_server), rest::files("/", std::ref(site)),
                              rest::route("POST /login", [] { return rest::new_token(); }).anonymous(),
                              rest::route("POST /small", count_bytes).body_bytes_max(10),
                              rest::route("POST /large", count_bytes).body_bytes_max(3'000'000),
                              rest::route("GET /throw", []() -> int { throw std::runtime_error{"hunter2"}; }),
                              rest::events<note>("GET /chat", "news").subprotocols({"v2", "v1"}),
                              rest::events<note>("GET /down", "news").allow_if(is_down)},
                             options);
  app.options = {bind_option("site", site, "directory with static files")};
  return run_program_without_store(argc, argv, app);
}
