// SPDX-License-Identifier: BSD-3-Clause
// The application that web.py and web_client.py run.
#include "bulwark/parts/http_client.hpp"
#include "bulwark/program.hpp"
#include "web_app.hpp"

namespace web {

struct outgoing_call {
  std::string url{}, ca_file{};
  int timeout_ms = 5000;
};
BULWARK_FIELDS(outgoing_call)

later<std::string> call_server(const outgoing_call& call) {
  static std::map<std::string, http_client> clients;
  const auto& client =
      clients
          .try_emplace(call.ca_file, http_client_options{.ca_file = call.ca_file, .response_bytes_max = 1000})
          .first->second;
  return client.send({.method = "POST", .url = call.url, .body = "{}", .timeout = call.timeout_ms * 1ms})
      .then([](const incoming_response& response) { return response.body; });
}

}  // namespace web

int main(int argc, char** argv) {
  using namespace web;
  std::string site;
  auto app = web_application({rest::route("POST /call", call_server), rest::files("/", std::ref(site))},
                             {.read_timeout = 2s});
  app.options = {bind_option("site", site, "directory with static files")};
  return run_program_without_store(argc, argv, app);
}
