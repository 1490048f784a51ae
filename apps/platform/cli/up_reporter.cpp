// SPDX-License-Identifier: BSD-3-Clause
#include "up_reporter.hpp"

#include <utility>

#include "admin/json_fields.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/table.hpp"

namespace bulwark::cluster {

using kind = launcher_event::kind;

const char* to_string(kind what) noexcept {
  switch (what) {
    case kind::node_started: return "node_started";
    case kind::node_ready: return "node_ready";
    case kind::node_ended: return "node_ended";
    case kind::node_parked: return "node_parked";
    case kind::node_stopped: return "node_stopped";
    case kind::leader_changed: return "leader_changed";
    case kind::cluster_ready: return "cluster_ready";
    case kind::stopping: return "stopping";
    case kind::trouble: return "trouble";
    case kind::cluster_stuck: return "cluster_stuck";
  }
  return "?";
}

up_reporter::up_reporter(options how) : how_(std::move(how)) {}

std::string up_reporter::line_for(const launcher_event& event) {
  if (!how_.json) return text_for(event);
  nlohmann::ordered_json json;
  json["event"] = to_string(event.what);
  json["id"] = event.id.empty() ? nlohmann::ordered_json(nullptr) : nlohmann::ordered_json(event.id);
  json["pid"] = event.pid > 0 ? nlohmann::ordered_json(event.pid) : nlohmann::ordered_json(nullptr);
  json["text"] = event.text;
  json["seconds"] = event.seconds;
  return compact(json) + "\n";
}

std::string up_reporter::text_for(const launcher_event& event) {
  const auto mark = [&](const char* sign, tint how) { return tinted(sign, how, how_.colour) + " "; };
  const auto after = [&] {
    return event.seconds > 0 ? "in " + spoken_time(event.seconds) : std::string("now");
  };
  switch (event.what) {
    case kind::node_started: return {};
    case kind::node_ready:
      were_ready_.insert(event.id);
      return mark("✔", tint::good) + event.id + "  pid " + std::to_string(event.pid) +
             (event.text.empty() ? "" : "  " + event.text) + "  ready " + spoken_time(event.seconds) + "\n";
    case kind::node_ended:
      return mark("✘", tint::bad) + event.id + " exited: " + event.text + "; restarting " + after() + "\n";
    case kind::node_parked:
      return mark("✘", tint::bad) + event.id + " fails too often (" + event.text + "); next attempt " +
             after() + "\n";
    case kind::node_stopped: return mark("■", tint::dim) + event.id + " stopped (" + event.text + ")\n";
    case kind::leader_changed:
      leader_ = event.id;
      ballot_ = event.text;
      if (!ready_) return {};
      if (leader_.empty()) return mark("!", tint::warn) + "no leader\n";
      return mark("★", tint::good) + leader_ + " leads (ballot " + ballot_ + ")\n";
    case kind::cluster_ready: ready_ = true; return summary(event);
    case kind::stopping: return "stopping all nodes: " + event.text + "\n";
    case kind::trouble:
      return mark("!", tint::warn) + one_line(with_commands(event.text, how_.directory)) + "\n";
    case kind::cluster_stuck:
      return mark("✘", tint::bad) + "too few nodes can start to elect a leader: " + event.text + "\n";
  }
  return {};
}

std::string up_reporter::summary(const launcher_event& event) const {
  const auto where = how_.directory.empty() ? std::string() : " --dir " + shell_word(how_.directory);
  const auto port = how_.first_resp.substr(how_.first_resp.rfind(':') + 1);
  std::string text = "  " + std::to_string(were_ready_.size()) + "/" + std::to_string(how_.nodes) +
                     " ready in " + spoken_time(event.seconds) + ", leader " + leader_ + " (ballot " +
                     ballot_ + ")\n";
  if (!event.text.empty()) text += "  without " + event.text + "\n";
  if (const auto page = how_.page_of ? how_.page_of(leader_) : ""; !page.empty())
    text += "  look at it: " + page + "\n";
  const auto& program = own_command();
  if (!program.folder.empty())  // said once: three commands with a path are hard to read
    text += "  first add " + program.name + " to your path: PATH=$PATH:" + shell_word(program.folder) + "\n";
  if (!port.empty()) text += "  redis-cli -p " + port + "   ";
  text +=
      "  state: " + program.name + " ps" + where + "     logs: " + program.name + " logs -f" + where + "\n";
  text += how_.detached ? "  stop: " + program.name + " down" + where + "\n" : "  Ctrl-C stops all\n";
  return text;
}

}  // namespace bulwark::cluster
