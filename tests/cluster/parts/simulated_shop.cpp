// SPDX-License-Identifier: BSD-3-Clause
// Runs the tutorial's shop in a test cluster for same_scenario.py. It answers each input line with one line.
#include <iostream>
#include <sstream>

#include "bulwark/testkit/test_cluster.hpp"
#include "shop.hpp"

int main() {
  testkit::test_cluster cluster{3, shop_application()};
  for (std::string line; std::getline(std::cin, line); std::cout << std::endl) {
    std::istringstream words{line};
    std::string command;
    std::uint32_t node = 0;
    std::string target;
    std::string body;
    std::string key;
    words >> command >> node >> target >> body >> key;
    if (command == "POST" || command == "GET") {
      const auto response =
          command == "GET" ? cluster.node(node).get(target) : cluster.node(node).post(target, body, key);
      std::cout << response.status << ' ' << response.body;
    } else if (command == "kill") {
      cluster.kill(node);
    } else if (command == "drain") {
      cluster.drain(node);
    } else if (command == "start") {
      cluster.restart(node);
    } else if (command == "pause") {
      cluster.pause(node);
    } else if (command == "resume") {
      cluster.resume(node);
    } else if (command == "wait") {
      cluster.advance(100ms);
    } else {
      return 2;
    }
  }
}
