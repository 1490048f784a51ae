// SPDX-License-Identifier: BSD-3-Clause
#include <sys/socket.h>

#include <array>
#include <boost/beast/http/empty_body.hpp>
#include <boost/beast/http/parser.hpp>

#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/metrics_view.hpp"
#include "control/json_fields.hpp"
#include "slow_port.hpp"

namespace bulwark::node {

namespace {

namespace http = boost::beast::http;

constexpr std::chrono::seconds monitor_limit{2};

/// Its status and its text.
std::pair<std::string, std::string> monitor_page(const std::filesystem::path& data, const std::string& node,
                                                 std::string_view path) {
  const auto told = [&](const std::string& what) {
    return cluster::ask({data, R"({"do":")" + what + "\"}"}, monitor_limit).line;
  };
  if (path == "/metrics")
    return {"200 OK", cluster::all_metrics_text({{node, told("status")}}, {{node, told("tree")}},
                                                {{node, told("application_metrics")}})};
  if (path != "/livez" && path != "/readyz")
    return {"404 Not Found", "expected /livez, /readyz or /metrics\n"};
  const auto status = cluster::parse_object(told("status"));
  const auto state = cluster::field<std::string>(status, "state");
  if (!state) return {"503 Service Unavailable", "it does not answer\n"};
  if (path == "/livez" || status.value("ready", false)) return {"200 OK", "ok\n"};
  return {"503 Service Unavailable", *state != "up"                  ? "it is " + *state + '\n'
                                     : status.at("leader").is_null() ? "it knows no leader\n"
                                                                     : "it catches up\n"};
}

}  // namespace

void serve_monitor(const std::filesystem::path& data, const std::string& node,
                   const cluster::unique_fd& socket) {
  const timeval limit{monitor_limit.count(), 0};
  for (const int option : {SO_RCVTIMEO, SO_SNDTIMEO})
    ::setsockopt(socket.get(), SOL_SOCKET, option, &limit, sizeof limit);
  http::request_parser<http::empty_body> parser;
  std::array<char, 8192> input{};
  boost::system::error_code problem = http::error::need_more;
  const auto until = std::chrono::steady_clock::now() + monitor_limit;
  for (std::size_t size = 0, taken = 0; problem == http::error::need_more;) {
    const auto got = ::recv(socket.get(), input.data() + size, input.size() - size, 0);
    if (got <= 0 || std::chrono::steady_clock::now() > until) return;
    size += static_cast<std::size_t>(got);
    problem = {};
    taken += parser.put(boost::asio::buffer(input.data() + taken, size - taken), problem);
  }
  const auto method = parser.get().method();
  const std::string target{parser.get().target()};
  const auto [status, text] = !problem && (method == http::verb::get || method == http::verb::head)
                                  ? monitor_page(data, node, target.substr(0, target.find('?')))
                                  : std::pair<std::string, std::string>{"400 Bad Request", "expected GET\n"};
  const auto answer =
      "HTTP/1.1 " + status +
      "\r\nContent-Type: text/plain; version=0.0.4; charset=utf-8\r\nConnection: close\r\nContent-Length: " +
      std::to_string(text.size()) + "\r\n\r\n" + (method == http::verb::head ? "" : text);
  ::send(socket.get(), answer.data(), answer.size(), MSG_NOSIGNAL);
}

}  // namespace bulwark::node
