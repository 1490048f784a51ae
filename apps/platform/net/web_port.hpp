// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/actors/core/peer_address.hpp"

namespace bulwark::net {

struct web_request {
  std::string method;  ///< All fields are empty if the request is malformed or too large.
  std::string path;    ///< The path excludes the query.
  std::string host, origin, authorization;
  std::string body;
  std::string peer;  ///< Holds the client's IP address.
  std::uint16_t own_port = 0;
  bool has_via = false;  ///< A proxy has added a Via header, which web pages cannot set.
};

struct web_answer {
  unsigned status = 200;
  std::string body;
  std::string type = "text/plain; version=0.0.4; charset=utf-8";
  std::vector<std::pair<std::string, std::string>> headers{};
};

using web_handler = std::function<web_answer(const web_request&)>;

/// Serves HTTP with a handler that may block. Each call of the handler gets its own thread, so a slow request
/// does not delay the others. A connection carries one request, and connections beyond 64 are closed.
///
/// The port does not depend on any actor, and stays open until the process exits. `name` starts its log
/// lines. Returns the port number. Throws std::runtime_error if it cannot listen.
std::uint16_t open_web_port(std::string name, const peer_address& address, web_handler handler);

}  // namespace bulwark::net
