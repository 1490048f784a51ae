// SPDX-License-Identifier: BSD-3-Clause
#include "monitor_port.hpp"

#include <fstream>
#include <functional>
#include <optional>
#include <set>

#include "admin/json_fields.hpp"
#include "admin/warnings_in.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/metrics_view.hpp"
#include "net/web_port.hpp"
#include "page_routes.hpp"

namespace bulwark::node {

namespace {

/// Returns one line for each of the node's warnings about these subjects.
std::string warnings_about(const nlohmann::json& status, const std::set<std::string>& subjects) {
  std::string lines;
  for (const auto& warning : cluster::warnings_in(status))
    if (subjects.contains(warning.about)) lines += warning.text + '\n';
  return lines;
}

/// Answers a probe or a metrics request through the control socket. Returns nothing for other paths.
std::optional<web_answer> answer_probe(const monitor_options& options, const std::string& path) {
  const auto query = [&](const std::string& operation) {
    return cluster::ask({options.data, R"({"do":")" + operation + "\"}"}, std::chrono::seconds{2}).line;
  };
  const auto& node = options.node;
  if (path == "/metrics")
    return web_answer{200, cluster::all_metrics_text({{node, query("status")}}, {{node, query("tree")}},
                                                     {{node, query("application_metrics")}})};
  if (path != "/livez" && path != "/readyz") return std::nullopt;
  const auto status = cluster::parse_object(query("status"));
  const auto state = cluster::field<std::string>(status, "state");
  if (!state) return web_answer{503, "the node does not respond\n"};
  if (path == "/livez") return web_answer{200, "ok\n"};
  // A node that sheds load stays ready. Otherwise its clients would overload the next one.
  if (status.value("ready", false))
    return web_answer{200, "ok\n" + warnings_about(status, {"overload", "memory", "probation"})};
  if (auto cause = warnings_about(status, {"hung-disk", "new-address"}); !cause.empty())
    return web_answer{503, std::move(cause)};
  if (*state != "up") return web_answer{503, "the node is " + *state + '\n'};
  if (status.at("leader").is_null()) return web_answer{503, "the node knows no leader\n"};
  return web_answer{503, "the node is catching up\n"};
}

web_answer answer_monitor_request(const monitor_options& options, const web_request& request) {
  if (request.method == "GET" || request.method == "HEAD") {
    if (auto answer = answer_probe(options, request.path)) return std::move(*answer);
  }
  return answer_for_page(options, request);
}

}  // namespace

std::uint16_t open_monitor_port(const monitor_options& options) {
  const auto open_port = [&](std::uint16_t number) {
    return net::open_web_port("the monitoring port", {options.at.host, number},
                              std::bind_front(answer_monitor_request, options));
  };
  if (options.at.port != 0) return open_port(options.at.port);
  // The previous port is reused, so that an open dashboard or a bookmark still works after a restart.
  const auto port_file = options.data / "monitor.port";
  if (std::uint16_t previous = 0; std::ifstream{port_file} >> previous && previous != 0) {
    try {
      return open_port(previous);
    } catch (const std::runtime_error&) {
      // Another process has taken the port.
    }
  }
  const auto port = open_port(0);
  std::ofstream{port_file} << port << '\n';  // If this fails, the next start picks another port.
  return port;
}

}  // namespace bulwark::node
