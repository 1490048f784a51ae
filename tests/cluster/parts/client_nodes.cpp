// SPDX-License-Identifier: BSD-3-Clause
// The nodes of client.py. Their parts depend on an option, and their version comes from a file.
#include <fstream>

#include "bulwark/bulwark.hpp"
#include "client_messages.hpp"

using namespace bulwark;

namespace {

caf::behavior adding(keyed_actor<tally::total>* self, int limit) {
  return handlers(self, [=](const tally::add& request) -> later<int> {
    if (self->kept().value + request.amount > limit) return refuse(409, "the limit is reached");
    if (request.amount < 0) throw std::runtime_error{"negative"};
    return wait_for(std::chrono::milliseconds{request.delay_ms}).then([=] {
      return self->kept().value += request.amount;
    });
  });
}

caf::behavior describing(service_actor* self, int limit) {
  return handlers(self, [limit](tally::describe_node) { return "the limit is " + std::to_string(limit); });
}

}  // namespace

int main(int argc, char** argv) {
  int limit = 0;
  std::string version;
  if (const char* file = std::getenv("VERSION_FILE")) std::getline(std::ifstream{file}, version);
  const auto make_parts = [&] {
    return std::vector{keyed_service("total", adding, limit),
                       isolated_service("describer", describing, {}, limit),
                       http_front({offer_keyed<tally::add>("total"), offer<tally::describe_node>("describer"),
                                   rest::file("PUT /files/{key}/{name}", "total"),
                                   rest::file("GET /files/{key}/{name}", "total")})};
  };
  return run_program_without_store(argc, argv,
                                   {.name = "tally",
                                    .options = {bind_option("limit", limit, "the highest total")},
                                    .parts = parts_from_options(make_parts),
                                    .version = version});
}
