// SPDX-License-Identifier: BSD-3-Clause
// Runs the service on every node of a cluster:
//
//   build/hello up -- --http-base-port 8200
//   curl -d '{"name": "Ada"}' 127.0.0.1:8201/services/greeting/greet
#include "bulwark/bulwark.hpp"
#include "greeting.hpp"

int main(int argc, char** argv) {
  using namespace bulwark;
  return run_program(argc, argv,
                     {.name = "hello",
                      .parts = {service("greeting", hello::greeting, std::string{"Hello"}),
                                http_front({offer<hello::greet>("greeting")})}});
}
