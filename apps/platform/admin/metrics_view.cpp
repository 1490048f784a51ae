// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/metrics_view.hpp"

#include <cstdio>
#include <functional>
#include <map>
#include <optional>

#include "json_fields.hpp"
#include "warnings_in.hpp"

namespace bulwark::cluster {
namespace {

using nlohmann::json;

/// What one node, or one of its peers, says.
using reader = std::function<std::optional<double>(const json& of)>;

struct metric {
  const char* name;
  const char* type;
  const char* help;
  reader read;
};

reader number_in(const char* key, double scale = 1) {
  return [key, scale](const json& of) -> std::optional<double> {
    const auto found = field<double>(of, key);
    return found ? std::optional{*found * scale} : std::nullopt;
  };
}

reader of_part(const char* part, const char* key) {
  return [part, key](const json& of) { return field<double>(of.value(part, json::object()), key); };
}

reader of_scheduler(const char* key) { return of_part("scheduler", key); }

reader truth_of(const char* key) {
  return [key](const json& of) -> std::optional<double> {
    const auto found = field<bool>(of, key);
    return found ? std::optional{*found ? 1.0 : 0.0} : std::nullopt;
  };
}

reader whether(const char* key, const char* text) {
  return [key, text](const json& of) -> std::optional<double> {
    const auto found = field<std::string>(of, key);
    return found ? std::optional{*found == text ? 1.0 : 0.0} : std::nullopt;
  };
}

/// Nothing of a peer that the node does not watch: it has no opinion of it.
std::optional<double> is_held_for_up(const json& peer) {
  const auto state = field<std::string>(peer, "state");
  if (!state || *state == "connected" || *state == "unconnected") return std::nullopt;
  return *state == "up" ? 1.0 : 0.0;
}

const std::vector<metric>& of_nodes() {
  static const std::vector<metric> all{
      {"bulwark_uptime_seconds", "gauge", "How long the node's process has run.", number_in("uptime_s")},
      {"bulwark_connections", "gauge", "Connections of clients.", number_in("connections")},
      {"bulwark_store_commands_total", "counter", "Commands of its clients.", of_part("store", "commands")},
      {"bulwark_ready", "gauge", "Whether it serves clients and has caught up.", truth_of("ready")},
      {"bulwark_services", "gauge", "Names of services that it holds.", number_in("services")},
      {"bulwark_draining", "gauge", "Whether it is about to stop.", whether("state", "draining")},
      {"bulwark_paxos_is_leader", "gauge", "Whether it leads by its own word.", whether("role", "leader")},
      {"bulwark_paxos_has_quorum", "gauge", "Whether it reaches as many as it takes.", truth_of("quorum")},
      {"bulwark_paxos_chosen_index", "gauge", "Up to which slot it knows the log to be chosen.",
       number_in("chosen")},
      {"bulwark_paxos_applied_index", "gauge", "Up to which slot it has applied the log.",
       number_in("applied")},
      {"bulwark_paxos_in_flight", "gauge", "Slots that it has proposed and that are not chosen yet.",
       number_in("in_flight")},
      {"bulwark_paxos_waiting", "gauge", "Requests without an outcome yet.", number_in("waiting")},
      {"bulwark_paxos_elections_total", "counter", "Leaders that it has seen come.", number_in("elections")},
      {"bulwark_storage_writable", "gauge", "Whether its log takes records.", truth_of("storage_writable")},
      {"bulwark_memory_resident_bytes", "gauge", "Resident memory of the process.",
       of_part("resources", "memory_resident_bytes")},
      {"bulwark_memory_used_bytes", "gauge", "Memory that counts against the nearest limit.",
       of_part("resources", "memory_used_bytes")},
      {"bulwark_memory_limit_bytes", "gauge", "The nearest limit: of the cgroup, an rlimit or the machine.",
       of_part("resources", "memory_limit_bytes")},
      {"bulwark_disk_free_bytes", "gauge", "Free space on the disk of the log.",
       of_part("resources", "disk_free_bytes")},
      {"bulwark_disk_size_bytes", "gauge", "Size of the disk of the log.",
       of_part("resources", "disk_size_bytes")},
      {"bulwark_fsyncs_total", "counter", "Synced appends to the log.", of_part("resources", "fsyncs")},
      {"bulwark_fsync_seconds_total", "counter", "Time that writing and syncing them took.",
       of_part("resources", "fsync_seconds")},
      {"bulwark_membership_view", "gauge", "The latest view of the membership that it has applied.",
       number_in("view")},
      {"bulwark_scheduler_threads", "gauge", "Threads that run actors, spare ones included.",
       of_scheduler("threads")},
      {"bulwark_scheduler_blocked_threads", "gauge", "Threads that were replaced and are still blocked.",
       of_scheduler("blocked")},
      {"bulwark_scheduler_waiting_actors", "gauge", "Actors that wait for a thread.",
       of_scheduler("waiting")},
      {"bulwark_scheduler_replaced_total", "counter", "Blocked threads that were replaced.",
       of_scheduler("replaced")},
      {"bulwark_scheduler_wakeups_total", "counter", "Calls of an idle thread.", of_scheduler("wakeups")},
  };
  return all;
}

const std::vector<metric>& of_handlers() {
  static const std::vector<metric> all{
      {"bulwark_handler_blocking_seconds", "gauge", "How long its present message has blocked the child.",
       number_in("now_ms", 1e-3)},
      {"bulwark_handler_blocked_total", "counter", "Messages that took the child 20 ms or more.",
       number_in("times")},
      {"bulwark_handler_blocked_seconds_total", "counter", "What those messages took in all.",
       number_in("total_ms", 1e-3)},
  };
  return all;
}

const std::vector<metric>& of_children() {
  static const std::vector<metric> all{
      {"bulwark_child_restarts_total", "counter", "Restarts of the child by its supervisor.",
       number_in("restarts")},
      {"bulwark_child_mailbox_messages", "gauge", "Messages that wait for the child.", number_in("mailbox")},
  };
  return all;
}

const std::vector<metric>& of_routers() {
  static const std::vector<metric> all{
      {"bulwark_router_done_total", "counter", "Messages that an instance of the service has handled.",
       number_in("done")},
      {"bulwark_router_rejected_total", "counter", "Messages that no instance was given.",
       number_in("rejected")},
      {"bulwark_router_failed_total", "counter", "Messages whose instance failed.", number_in("failed")},
      {"bulwark_router_in_flight_messages", "gauge", "Messages that instances have.", number_in("in_flight")},
      {"bulwark_router_waiting_messages", "gauge", "Messages that wait for an instance.",
       number_in("waiting")},
  };
  return all;
}

const std::vector<metric>& of_peers() {
  static const std::vector<metric> all{
      {"bulwark_peer_up", "gauge", "Whether the node holds its peer, which it watches, for up.",
       is_held_for_up},
      {"bulwark_peer_rtt_seconds", "gauge", "Round trip of the last heartbeat.", number_in("rtt_ms", 1e-3)},
      {"bulwark_peer_silence_seconds", "gauge", "Since when nothing was heard of the peer.",
       number_in("silent_ms", 1e-3)},
      {"bulwark_phi", "gauge", "How suspect the peer's silence is (phi accrual).", number_in("phi")},
      {"bulwark_peer_anomaly", "gauge", "How unusual the peer behaves.", number_in("anomaly")},
  };
  return all;
}

const metric store_waits{"bulwark_store_request_seconds",
                         "histogram",
                         "How long a command, or a pipeline of them, has waited for the cluster.",
                         {}};

json peers_in(const json& answer) {
  const auto found = answer.find("peers");
  return found != answer.end() && found->is_array() ? *found : json::array();
}

std::string quoted(const std::string& text) {
  std::string out = "\"";
  for (const char c : text) {
    if (c == '\\' || c == '"') out += '\\';
    out += c == '\n' ? std::string{"\\n"} : std::string(1, c);
  }
  return out + "\"";
}

std::string sample(const char* name, const std::string& labels, double value) {
  char text[32];
  std::snprintf(text, sizeof text, "%.15g", value);
  return std::string{name} + "{" + labels + "} " + text + "\n";
}

/// Its samples under its heading; nothing if there are none.
std::string with_heading(const metric& of, const std::string& samples) {
  if (samples.empty()) return {};
  return std::string{"# HELP "} + of.name + " " + of.help + "\n# TYPE " + of.name + " " + of.type + "\n" +
         samples;
}

/// Labels and `blocked` of all below a supervisor that have one.
void gather_blocked(const json& supervisor, const std::string& node, const std::string& above,
                    std::vector<std::pair<std::string, json>>& into) {
  const auto children = supervisor.find("children");
  if (children == supervisor.end() || !children->is_array()) return;
  for (const auto& one : *children) {
    const auto path = above + field<std::string>(one, "id").value_or("?");
    if (const auto blocked = one.find("blocked"); blocked != one.end())
      into.emplace_back("node=" + quoted(node) + ",child=" + quoted(path), *blocked);
    gather_blocked(one, node, path + '/', into);
  }
}

/// Labels and facts of the children of a tree, those next to the root first, so that their number is bounded.
void gather_children(const json& tree, const std::string& node,
                     std::vector<std::pair<std::string, json>>& into) {
  constexpr std::size_t children_max = 256;
  std::vector<std::pair<std::string, const json*>> found{{"", &tree}};
  for (std::size_t at = 0; at < found.size(); ++at) {
    const auto [path, one] = found[at];
    if (at > 0) into.emplace_back("node=" + quoted(node) + ",child=" + quoted(path.substr(1)), *one);
    if (const auto children = one->find("children"); children != one->end() && children->is_array())
      for (const auto& each : *children)
        if (found.size() <= children_max)
          found.emplace_back(path + '/' + field<std::string>(each, "id").value_or("?"), &each);
  }
}

/// Each metric of each subject, which is its labels and what it said.
std::string all_samples(const std::vector<metric>& metrics,
                        const std::vector<std::pair<std::string, json>>& subjects) {
  std::string text;
  for (const auto& one : metrics) {
    std::string samples;
    for (const auto& [labels, said] : subjects)
      if (const auto value = one.read(said)) samples += sample(one.name, labels, *value);
    text += with_heading(one, samples);
  }
  return text;
}

/// Of a counter or a histogram; nothing if it makes no sense.
std::string application_samples(const std::string& name, const std::string& label, const json& of) {
  const auto bounds = of.value("bounds", json{});
  const auto counts = of.value("counts", json{});
  if (!bounds.is_array() || !counts.is_array() || counts.size() != bounds.size() + 1) return {};
  std::string text;
  double so_far = 0;
  for (std::size_t at = 0; at < counts.size(); ++at) {
    so_far += counts[at].is_number() ? counts[at].get<double>() : 0;
    const std::string bound = at < bounds.size() ? bounds[at].dump() : "+Inf";
    text += sample((name + "_bucket").c_str(), label + ",le=" + quoted(bound), so_far);
  }
  if (bounds.empty()) return sample(name.c_str(), label, so_far);
  return text + sample((name + "_sum").c_str(), label, field<double>(of, "sum").value_or(0)) +
         sample((name + "_count").c_str(), label, so_far);
}

void add_part_sample(const std::string& node, const json& measured,
                     std::map<std::string, std::string>& by_name) {
  const auto text_of = [&](const char* key) { return field<std::string>(measured, key).value_or(""); };
  const auto name = text_of("name"), help = text_of("help"), label_value = text_of("label_value");
  auto labels = "node=" + quoted(node);
  if (!text_of("label").empty()) labels += ',' + text_of("label") + '=' + quoted(label_value);
  const auto line = sample(name.c_str(), labels, field<double>(measured, "value").value_or(0));
  const auto* type = name.ends_with("_total") ? "counter" : "gauge";
  auto& text = by_name[name];
  text += text.empty() ? with_heading({name.c_str(), type, help.c_str(), {}}, line) : line;
}

}  // namespace

std::string application_metrics_text(const std::vector<std::pair<std::string, std::string>>& told) {
  std::map<std::string, std::string> by_name;
  for (const auto& [id, line] : told) {
    for (const auto& measured : parse_object(line).value("parts", json::array()))
      add_part_sample(id, measured, by_name);
    const auto all = parse_object(line).value("metrics", json::object());
    for (const auto& [name, one] : all.items()) {
      if (!one.is_object()) continue;
      auto samples = application_samples(name, "node=" + quoted(id), one);
      auto& text = by_name[name];
      std::string help;
      for (const char c : field<std::string>(one, "help").value_or(""))
        help += c == '\n' ? "\\n" : c == '\\' ? "\\\\" : std::string(1, c);
      const auto* type = one.value("bounds", json{}).empty() ? "counter" : "histogram";
      text += text.empty() ? with_heading({name.c_str(), type, help.c_str(), {}}, samples) : samples;
    }
  }
  std::string text;
  for (const auto& [name, its] : by_name) text += its;
  return text;
}

std::string handler_metrics_text(const std::vector<std::pair<std::string, std::string>>& trees) {
  std::vector<std::pair<std::string, json>> children;
  for (const auto& [id, line] : trees) {
    const auto answer = line.empty() ? json{} : parse_object(line);
    if (const auto tree = answer.find("tree"); tree != answer.end()) gather_blocked(*tree, id, {}, children);
  }
  return all_samples(of_handlers(), children);
}

std::string metrics_text(const std::vector<std::pair<std::string, std::string>>& told) {
  std::vector<std::pair<std::string, json>> nodes;  // labels and answer of those that answered
  std::string up;
  std::string versions;
  for (const auto& [id, line] : told) {
    const auto label = "node=" + quoted(id);
    const auto answer = line.empty() ? json{} : parse_object(line);
    const bool answered = field<bool>(answer, "ok").value_or(false);
    up += sample("bulwark_up", label, answered ? 1 : 0);
    if (!answered) continue;
    if (const auto version = field<std::string>(answer, "version"))
      versions += sample("bulwark_build_info", label + ",version=" + quoted(*version), 1);
    nodes.emplace_back(label, answer);
  }
  auto text = with_heading({"bulwark_up", "gauge", "Whether the node answers.", {}}, up) +
              with_heading({"bulwark_build_info", "gauge", "The version that runs; always 1.", {}}, versions);
  text += all_samples(of_nodes(), nodes);
  std::string waits;
  for (const auto& [label, answer] : nodes)
    if (const auto store = answer.value("store", json{}); store.is_object())
      waits += application_samples(store_waits.name, label, store);
  text += with_heading(store_waits, waits);
  std::string warnings;
  for (const auto& [label, answer] : nodes)
    for (const auto& one : warnings_in(answer))
      warnings += sample("bulwark_warning",
                         label + ",about=" + quoted(one.about) +
                             ",level=" + quoted(std::string{one.is_problem ? "problem" : "note"}),
                         1);
  text += with_heading({"bulwark_warning", "gauge", "What status says is wrong with the node; always 1.", {}},
                       warnings);
  for (const auto& one : of_peers()) {
    std::string samples;
    for (const auto& [label, answer] : nodes)
      for (const auto& peer : peers_in(answer))
        if (const auto value = one.read(peer))
          samples += sample(one.name, label + ",peer=" + quoted(field<std::string>(peer, "id").value_or("?")),
                            *value);
    text += with_heading(one, samples);
  }
  return text;
}

std::string all_metrics_text(const std::vector<std::pair<std::string, std::string>>& statuses,
                             const std::vector<std::pair<std::string, std::string>>& trees,
                             const std::vector<std::pair<std::string, std::string>>& of_application) {
  std::vector<std::pair<std::string, json>> children, routers;
  for (const auto& [id, line] : trees)
    gather_children(parse_object(line).value("tree", json::object()), id, children);
  for (const auto& [id, line] : statuses) {
    const auto all = parse_object(line).value("routers", json::object());
    for (const auto& [name, one] : all.items())
      routers.emplace_back("node=" + quoted(id) + ",service=" + quoted(name), one);
  }
  return metrics_text(statuses) + all_samples(of_children(), children) + handler_metrics_text(trees) +
         all_samples(of_routers(), routers) + application_metrics_text(of_application);
}

}  // namespace bulwark::cluster
