// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/cluster/unique_fd.hpp"

/// One request and its answer, on a socket that blocks.
namespace bulwark::node {

struct web_request {
  std::string method;  ///< empty: it makes no sense, or is too long
  std::string path;    ///< without a query
  std::string host, origin, authorization;
  std::string body;
  std::string peer;  ///< the address that it came from, without the port
  std::uint16_t own_port = 0;
  bool has_via = false;  ///< A proxy has added a Via header, which web pages cannot set.
};

struct web_answer {
  std::string status;
  std::string body;
  std::string type = "text/plain; version=0.0.4; charset=utf-8";
  std::vector<std::pair<std::string, std::string>> headers{};
};

/// None if it does not come in time.
[[nodiscard]] std::optional<web_request> read_request(const cluster::unique_fd& socket);
void write_answer(const cluster::unique_fd& socket, const web_request& to, const web_answer& what);

}  // namespace bulwark::node
