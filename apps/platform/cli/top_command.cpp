// SPDX-License-Identifier: BSD-3-Clause
#include <sys/ioctl.h>
#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <iostream>
#include <map>
#include <sstream>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/events_view.hpp"
#include "bulwark/cluster/health.hpp"
#include "bulwark/cluster/table.hpp"
#include "os/terminal.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::size_t events_on_top = 20;

std::string figure_in(const nlohmann::json& of, const char* name, const char* format) {
  const auto number = field<double>(of, name);
  if (!number) return "-";
  char text[32];
  std::snprintf(text, sizeof text, format, *number);
  return text;
}

std::string traffic_table(const cluster_view& view, bool colour) {
  constexpr auto right = table::align::right;
  table out{{{"ID"},
             {"CLIENTS", right},
             {"COMMANDS/S", right},
             {"MEAN WAIT", right},
             {"WAITING ACTORS", right},
             {"BLOCKED THREADS", right}}};
  for (const auto& node : view.nodes) {
    auto told = parse_object(node.status_line);
    out.add({{node.id},
             {figure_in(told, "connections", "%.0f")},
             {figure_in(told["store"], "commands_a_second", "%.0f")},
             {figure_in(told["store"], "wait_ms", "%.2fms")},
             {figure_in(told["scheduler"], "waiting", "%.0f")},
             {figure_in(told["scheduler"], "blocked", "%.0f")}});
  }
  return out.render(colour);
}

/// The newest first, without plain starts and stops.
std::string latest_events(const common_options& common, const cluster_directory& directory, bool colour) {
  std::multimap<double, std::string> by_age;
  for (const auto& [node, line] : told_by_all(directory, R"({"do":"events","newest":100})", common.timeout))
    for (const auto& one : parse_object(line).value("events", nlohmann::json::array()))
      if (const auto kind = field<std::string>(one, "kind");
          kind != "started" && kind != "ready" && kind != "stopped")
        by_age.emplace(field<double>(one, "ago_ms").value_or(0), event_line(compact(one), node, colour));
  while (by_age.size() > events_on_top) by_age.erase(std::prev(by_age.end()));
  std::string text;
  for (const auto& [age, line] : by_age) text += line + '\n';
  return text.empty() ? "no actor has crashed or blocked lately\n" : text;
}

/// Over the last one, without a flicker.
std::string on_screen(const std::string& frame) {
  winsize size{};
  const int rows = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 1 ? size.ws_row : 24;
  std::string text = "\x1b[H\x1b[?7l", line;
  const std::size_t columns = size.ws_col > 0 ? size.ws_col : SIZE_MAX;
  std::istringstream lines{frame};
  for (int left = rows - 1; left > 0 && std::getline(lines, line); --left)
    text += "\x1b[K" + fit_to_width(line, columns) + '\n';
  return text + "\x1b[J\x1b[?7h";
}

}  // namespace

exit_code run_top(const common_options& common) {
  if (common.json) return run_status(common);
  const bool colour = wants_colour(STDOUT_FILENO, common.no_colour), is_live = ::isatty(STDOUT_FILENO) == 1;
  const keyboard keys;
  for (;;) {
    const auto directory = resolve_cluster(common);  // anew, as nodes come and go
    const auto view = observe(directory, common.timeout);
    const auto judged = judge(view);
    const auto frame = status_text(view, judged, colour) + '\n' + traffic_table(view, colour) + '\n' +
                       latest_events(common, directory, colour);
    std::cout << (is_live ? on_screen(frame) : frame) << std::flush;
    if (!is_live || !std::cout) return judged.code;
    if (keys.await_key(std::chrono::seconds{1}) == 'q') return exit_code::ok;
  }
}

}  // namespace bulwark::cluster
