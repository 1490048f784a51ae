// SPDX-License-Identifier: BSD-3-Clause
#include "monitor_port.hpp"

#include <fstream>

#include "admin/json_fields.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/metrics_view.hpp"
#include "net/slow_port.hpp"
#include "page_routes.hpp"

namespace bulwark::node {

namespace {

/// By the control socket. None for other paths.
std::optional<web_answer> answer_probe(const monitor_options& options, const std::string& path) {
  const auto told = [&](const std::string& what) {
    return cluster::ask({options.data, R"({"do":")" + what + "\"}"}, std::chrono::seconds{2}).line;
  };
  const auto& node = options.node;
  if (path == "/metrics")
    return web_answer{"200 OK", cluster::all_metrics_text({{node, told("status")}}, {{node, told("tree")}},
                                                          {{node, told("application_metrics")}})};
  if (path != "/livez" && path != "/readyz") return std::nullopt;
  const auto status = cluster::parse_object(told("status"));
  const auto state = cluster::field<std::string>(status, "state");
  if (!state) return web_answer{"503 Service Unavailable", "it does not answer\n"};
  if (path == "/livez" || status.value("ready", false)) return web_answer{"200 OK", "ok\n"};
  return web_answer{"503 Service Unavailable", *state != "up"                  ? "it is " + *state + '\n'
                                               : status.at("leader").is_null() ? "it knows no leader\n"
                                                                               : "it catches up\n"};
}

void serve_monitor(const monitor_options& options, const cluster::unique_fd& socket) {
  const auto asked = read_request(socket);
  if (!asked) return;
  const auto of_probe =
      asked->method == "GET" || asked->method == "HEAD" ? answer_probe(options, asked->path) : std::nullopt;
  write_answer(socket, *asked, of_probe ? *of_probe : answer_for_page(options, *asked));
}

}  // namespace

/// So that a page which is open, or a bookmark, finds the node again behind a restart.
std::uint16_t open_monitor_port(const monitor_options& options) {
  const auto serve = [options](const cluster::unique_fd& socket) { serve_monitor(options, socket); };
  if (options.at.port != 0) return open_slow_port(options.at, serve);
  const auto note = options.data / "monitor.port";
  if (std::uint16_t last = 0; std::ifstream{note} >> last && last != 0) try {
      return open_slow_port({options.at.host, last}, serve);
    } catch (const std::runtime_error&) {
      // Somebody else has it by now.
    }
  const auto port = open_slow_port(options.at, serve);
  std::ofstream{note} << port << '\n';  // if that fails, the next start takes another
  return port;
}

}  // namespace bulwark::node
