// SPDX-License-Identifier: BSD-3-Clause
// Reads an order from another program: example_fleet_client URL... TOKEN ORDER
#include "bulwark/client.hpp"

#include <iostream>

#include "messages.hpp"

int main(int argc, char** argv) try {
  if (argc < 4) throw std::invalid_argument{"expected the URLs of the nodes, a token and an order"};
  const bulwark::cluster_client backend{{.urls = {argv + 1, argv + argc - 2}, .token = argv[argc - 2]}};
  const auto found =
      backend.call("GET /orders/{key}", fleet::read_order{}, {.path = {{"key", argv[argc - 1]}}});
  std::cout << found.id << " costs " << found.cents << " cents\n";
} catch (const std::exception& problem) {
  std::cerr << problem.what() << '\n';
  return 1;
}
