// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md, step 10: a decoder that crashes, and a partner that is down.
#include <cstring>

#include "bulwark/parts.hpp"
#include "bulwark/parts/http_client.hpp"

using namespace bulwark;
using namespace std::chrono_literals;

/// This stands for a library with a bug: it follows a null pointer if the name has no dot.
std::string format_of(const std::string& file) { return std::strrchr(file.c_str(), '.') + 1; }

caf::behavior decoding(service_actor* self) {
  return handlers(self, [](const std::string& file) { return "a " + format_of(file) + " image"; });
}

const call_policy printer{"printer", {.breaker = {.failure_rate = 0.5, .calls_min = 3, .open_for = 1min}}};

caf::behavior printing(service_actor* self) {
  const auto broken = http_client::fake([](const outgoing_request&) { return incoming_response{500}; });
  return handlers(self, [client = broken.with_policy(printer)](const std::string& file) {
    return client.post<std::string>("https://print.example/orders", file, file)
        .retry({.is_repeatable = true});
  });
}

int main(int argc, char** argv) {
  return run_program(argc, argv,
                     {.name = "photos",
                      .parts = {call_policies({printer}), isolated_service("decoder", decoding),
                                service("prints", printing)}});
}
