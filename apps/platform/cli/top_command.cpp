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
#include "command_registry.hpp"
#include "os/terminal.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::size_t top_events_max = 20;

std::string format_figure(const nlohmann::json& object, const char* name, const char* format) {
  const auto number = field<double>(object, name);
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
    auto status = parse_object(node.status_line);
    out.add({{node.id},
             {format_figure(status, "connections", "%.0f")},
             {format_figure(status["store"], "commands_a_second", "%.0f")},
             {format_figure(status["store"], "wait_ms", "%.2fms")},
             {format_figure(status["scheduler"], "waiting", "%.0f")},
             {format_figure(status["scheduler"], "blocked", "%.0f")}});
  }
  return out.render(colour);
}

/// Returns recent events, newest first. Normal starts and stops are omitted.
std::string latest_events(const common_options& common, const cluster_directory& directory, bool colour) {
  std::multimap<double, std::string> by_age;
  for (const auto& [node, line] : told_by_all(directory, R"({"do":"events","newest":100})", common.timeout))
    for (const auto& event : parse_object(line).value("events", nlohmann::json::array()))
      if (const auto kind = field<std::string>(event, "kind");
          kind != "started" && kind != "ready" && kind != "stopped")
        by_age.emplace(field<double>(event, "ago_ms").value_or(0), event_line(compact(event), node, colour));
  while (by_age.size() > top_events_max) by_age.erase(std::prev(by_age.end()));
  std::string text;
  for (const auto& [age, line] : by_age) text += line + '\n';
  return text.empty() ? "no actor has crashed or blocked recently\n" : text;
}

/// Adds the escape codes that draw a frame over the previous one without flicker.
std::string on_screen(const std::string& frame) {
  winsize size{};
  const int rows = ::ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_row > 1 ? size.ws_row : 24;
  std::string text = "\x1b[H\x1b[?7l", line;
  const std::size_t columns = size.ws_col > 0 ? size.ws_col : SIZE_MAX;
  std::istringstream lines{frame};
  for (int rows_left = rows - 1; rows_left > 0 && std::getline(lines, line); --rows_left)
    text += "\x1b[K" + fit_to_width(line, columns) + '\n';
  return text + "\x1b[J\x1b[?7h";
}

}  // namespace

exit_code run_top(const common_options& common) {
  if (common.json) return run_status(common);
  const bool colour = wants_colour(STDOUT_FILENO, common.no_colour), is_live = ::isatty(STDOUT_FILENO) == 1;
  const keyboard keys;
  for (;;) {
    const auto directory = resolve_cluster(common);  // Nodes may have joined or left since the last frame.
    const auto view = observe(directory, common.timeout);
    const auto verdict = judge(view);
    const auto frame = status_text(view, verdict, colour) + '\n' + traffic_table(view, colour) + '\n' +
                       latest_events(common, directory, colour);
    std::cout << (is_live ? on_screen(frame) : frame) << std::flush;
    if (!is_live || !std::cout) return verdict.code;
    if (keys.await_key(std::chrono::seconds{1}) == 'q') return exit_code::ok;
  }
}

void declare_top_command(command_registry& commands) {
  commands.add({help_topic::monitor, 30}, "top", "Watch health, traffic and crashes live; press q to quit",
               run_top);
}

}  // namespace bulwark::cluster
