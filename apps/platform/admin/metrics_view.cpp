// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/metrics_view.hpp"

#include <cstdio>
#include <functional>
#include <map>
#include <optional>
#include <string_view>

#include "json_fields.hpp"
#include "status_fields.hpp"
#include "warnings_in.hpp"

namespace bulwark::cluster {
namespace {

using nlohmann::json;

/// Extracts a sample from the report on a node, a peer, a child or a router.
using metric_reader = std::function<std::optional<double>(const json& report)>;

struct metric {
  const char* name;
  const char* type;
  const char* help;
  metric_reader read;
};

metric_reader number_in(const char* key, double scale = 1) {
  return [key, scale](const json& report) -> std::optional<double> {
    const auto found = field<double>(report, key);
    return found ? std::optional{*found * scale} : std::nullopt;
  };
}

const char* metric_type_of(std::string_view name) { return name.ends_with("_total") ? "counter" : "gauge"; }

std::optional<double> metric_value(const status_field& listed, const json& status) {
  const auto& parent = listed.parent_in(status);
  switch (listed.metric.source) {
    case metric_source::number: return field<double>(parent, listed.json_name);
    case metric_source::flag:
      if (const auto flag = field<bool>(parent, listed.json_name)) return *flag ? 1.0 : 0.0;
      break;
    case metric_source::text:
      if (const auto text = field<std::string>(parent, listed.json_name))
        return *text == listed.metric.true_text ? 1.0 : 0.0;
      break;
  }
  return std::nullopt;
}

/// Yields no sample for a peer that the node does not monitor, because its state is unknown.
std::optional<double> peer_up_value(const json& peer) {
  const auto state = field<std::string>(peer, "state");
  if (!state || *state == "connected" || *state == "unconnected") return std::nullopt;
  return *state == "up" ? 1.0 : 0.0;
}

std::vector<metric> node_metrics() {
  std::vector<metric> metrics;
  for (const auto& listed : status_fields) {
    if (!listed.metric.name) continue;
    metrics.push_back({listed.metric.name, metric_type_of(listed.metric.name), listed.metric.help,
                       [listed](const json& status) { return metric_value(listed, status); }});
  }
  return metrics;
}

const std::vector<metric>& handler_metrics() {
  static const std::vector<metric> metrics{
      {"bulwark_handler_blocking_seconds", "gauge", "How long the current message has blocked the child.",
       number_in("now_ms", 1e-3)},
      {"bulwark_handler_blocked_total", "counter", "Messages that took the child 20 ms or more.",
       number_in("times")},
      {"bulwark_handler_blocked_seconds_total", "counter", "Time spent on messages that took 20 ms or more.",
       number_in("total_ms", 1e-3)},
  };
  return metrics;
}

const std::vector<metric>& child_metrics() {
  static const std::vector<metric> metrics{
      {"bulwark_child_restarts_total", "counter", "Restarts of the child by its supervisor.",
       number_in("restarts")},
      {"bulwark_child_mailbox_messages", "gauge", "Messages that wait for the child.", number_in("mailbox")},
  };
  return metrics;
}

const std::vector<metric>& router_metrics() {
  static const std::vector<metric> metrics{
      {"bulwark_router_done_total", "counter", "Messages that an instance of the service has handled.",
       number_in("done")},
      {"bulwark_router_rejected_total", "counter", "Messages rejected before they reached an instance.",
       number_in("rejected")},
      {"bulwark_router_failed_total", "counter", "Messages whose instance failed.", number_in("failed")},
      {"bulwark_router_in_flight_messages", "gauge", "Messages that instances are handling.",
       number_in("in_flight")},
      {"bulwark_router_waiting_messages", "gauge", "Messages that wait for an instance.",
       number_in("waiting")},
  };
  return metrics;
}

const std::vector<metric>& peer_metrics() {
  static const std::vector<metric> metrics{
      {"bulwark_peer_up", "gauge", "Whether the node considers the monitored peer to be up.", peer_up_value},
      {"bulwark_peer_rtt_seconds", "gauge", "Round trip of the last heartbeat.", number_in("rtt_ms", 1e-3)},
      {"bulwark_peer_silence_seconds", "gauge", "Time since the peer was last heard from.",
       number_in("silent_ms", 1e-3)},
      {"bulwark_phi", "gauge", "How suspect the peer's silence is (phi accrual).", number_in("phi")},
      {"bulwark_peer_anomaly", "gauge", "Anomaly score of the peer.", number_in("anomaly")},
  };
  return metrics;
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

std::string escaped_help(const std::string& help) {
  std::string escaped;
  for (const char c : help) {
    if (c == '\\' || c == '\n') escaped += '\\';
    escaped += c == '\n' ? 'n' : c;
  }
  return escaped;
}

std::string sample(const char* name, const std::string& labels, double value) {
  char text[32];
  std::snprintf(text, sizeof text, "%.15g", value);
  return std::string{name} + "{" + labels + "} " + text + "\n";
}

/// Puts the HELP and TYPE lines before the samples. A metric without samples is omitted.
std::string with_heading(const metric& described, const std::string& samples) {
  if (samples.empty()) return {};
  return std::string{"# HELP "} + described.name + " " + described.help + "\n# TYPE " + described.name + " " +
         described.type + "\n" + samples;
}

/// Collects the labels and the `blocked` object of every descendant that has such an object.
void gather_blocked(const json& supervisor, const std::string& node, const std::string& prefix,
                    std::vector<std::pair<std::string, json>>& subjects) {
  const auto children = supervisor.find("children");
  if (children == supervisor.end() || !children->is_array()) return;
  for (const auto& child : *children) {
    const auto path = prefix + field<std::string>(child, "id").value_or("?");
    if (const auto blocked = child.find("blocked"); blocked != child.end())
      subjects.emplace_back("node=" + quoted(node) + ",child=" + quoted(path), *blocked);
    gather_blocked(child, node, path + '/', subjects);
  }
}

/// Collects the labels and reports of the children in a tree. Their number is bounded, so the search is
/// breadth-first and keeps the children nearest to the root.
void gather_children(const json& tree, const std::string& node,
                     std::vector<std::pair<std::string, json>>& subjects) {
  constexpr std::size_t children_max = 256;
  std::vector<std::pair<std::string, const json*>> queue{{"", &tree}};
  for (std::size_t index = 0; index < queue.size(); ++index) {
    const auto [path, actor] = queue[index];
    if (index > 0) subjects.emplace_back("node=" + quoted(node) + ",child=" + quoted(path.substr(1)), *actor);
    if (const auto children = actor->find("children"); children != actor->end() && children->is_array())
      for (const auto& child : *children)
        if (queue.size() <= children_max)
          queue.emplace_back(path + '/' + field<std::string>(child, "id").value_or("?"), &child);
  }
}

/// Formats every metric for every subject. A subject is a pair of labels and a report.
std::string all_samples(const std::vector<metric>& metrics,
                        const std::vector<std::pair<std::string, json>>& subjects) {
  std::string text;
  for (const auto& described : metrics) {
    std::string samples;
    for (const auto& [labels, report] : subjects)
      if (const auto value = described.read(report)) samples += sample(described.name, labels, *value);
    text += with_heading(described, samples);
  }
  return text;
}

/// Formats the samples of a counter or a histogram. Malformed input yields no samples.
std::string application_samples(const std::string& name, const std::string& label, const json& measured) {
  const auto bounds = measured.value("bounds", json{});
  const auto counts = measured.value("counts", json{});
  if (!bounds.is_array() || !counts.is_array() || counts.size() != bounds.size() + 1) return {};
  std::string text;
  double cumulative = 0;
  for (std::size_t bucket = 0; bucket < counts.size(); ++bucket) {
    cumulative += counts[bucket].is_number() ? counts[bucket].get<double>() : 0;
    const std::string bound = bucket < bounds.size() ? bounds[bucket].dump() : "+Inf";
    text += sample((name + "_bucket").c_str(), label + ",le=" + quoted(bound), cumulative);
  }
  if (bounds.empty()) return sample(name.c_str(), label, cumulative);
  return text + sample((name + "_sum").c_str(), label, field<double>(measured, "sum").value_or(0)) +
         sample((name + "_count").c_str(), label, cumulative);
}

void add_part_sample(const std::string& node, const json& measured,
                     std::map<std::string, std::string>& by_name) {
  const auto text_of = [&](const char* key) { return field<std::string>(measured, key).value_or(""); };
  const auto name = text_of("name"), help = text_of("help"), label_value = text_of("label_value");
  auto labels = "node=" + quoted(node);
  if (!text_of("label").empty()) labels += ',' + text_of("label") + '=' + quoted(label_value);
  const auto line = sample(name.c_str(), labels, field<double>(measured, "value").value_or(0));
  const auto* type = metric_type_of(name);
  auto& text = by_name[name];
  text += text.empty() ? with_heading({name.c_str(), type, help.c_str(), {}}, line) : line;
}

struct request_family {
  const char* kind;
  const char* prefix;
  const char* label;
  const char* subject;
};

constexpr std::array<request_family, 3> request_families{
    {{"http", "bulwark_http_request", "route", "HTTP requests that this node has answered"},
     {"service", "bulwark_service_request", "service", "requests that this node has sent to a service"},
     {"job", "bulwark_job_run", "kind", "job attempts and workflow runs on this node"}}};

void add_request_samples(const std::string& node, const json& measured,
                         std::map<std::string, std::string>& by_name) {
  const auto add = [&](const std::string& name, const char* type, const std::string& help,
                       const std::string& samples) {
    auto& text = by_name[name];
    text += text.empty() ? with_heading({name.c_str(), type, help.c_str(), {}}, samples) : samples;
  };
  for (const auto& family : request_families) {
    if (field<std::string>(measured, "kind") != family.kind) continue;
    const std::string prefix = family.prefix, subject = family.subject + std::string{"."};
    const auto name = field<std::string>(measured, "name").value_or("");
    const auto labels = "node=" + quoted(node) + ',' + family.label + '=' + quoted(name);
    const auto counter = prefix + "s_total", histogram = prefix + "_seconds";
    for (const auto* outcome : {"ok", "refused", "failed"})
      add(counter, "counter", "The number of " + subject,
          sample(counter.c_str(), labels + ",outcome=\"" + outcome + '"',
                 field<double>(measured, outcome).value_or(0)));
    add(histogram, "histogram", "The duration of " + subject,
        application_samples(histogram, labels, measured));
  }
}

}  // namespace

std::string application_metrics_text(const std::vector<std::pair<std::string, std::string>>& responses) {
  std::map<std::string, std::string> by_name;
  for (const auto& [id, line] : responses) {
    for (const auto& measured : parse_object(line).value("parts", json::array()))
      add_part_sample(id, measured, by_name);
    for (const auto& measured : parse_object(line).value("requests", json::array()))
      add_request_samples(id, measured, by_name);
    const auto metrics = parse_object(line).value("metrics", json::object());
    for (const auto& [name, measured] : metrics.items()) {
      if (!measured.is_object()) continue;
      auto samples = application_samples(name, "node=" + quoted(id), measured);
      auto& text = by_name[name];
      const auto help = escaped_help(field<std::string>(measured, "help").value_or(""));
      const auto* type = measured.value("bounds", json{}).empty() ? "counter" : "histogram";
      text += text.empty() ? with_heading({name.c_str(), type, help.c_str(), {}}, samples) : samples;
    }
  }
  std::string text;
  for (const auto& [name, lines] : by_name) text += lines;
  return text;
}

std::string handler_metrics_text(const std::vector<std::pair<std::string, std::string>>& trees) {
  std::vector<std::pair<std::string, json>> children;
  for (const auto& [id, line] : trees) {
    const auto answer = line.empty() ? json{} : parse_object(line);
    if (const auto tree = answer.find("tree"); tree != answer.end()) gather_blocked(*tree, id, {}, children);
  }
  return all_samples(handler_metrics(), children);
}

std::string metrics_text(const std::vector<std::pair<std::string, std::string>>& responses) {
  std::vector<std::pair<std::string, json>> nodes;  // Holds the labels and status of each responding node.
  std::string up;
  std::string versions, app_versions;
  for (const auto& [id, line] : responses) {
    const auto label = "node=" + quoted(id);
    const auto answer = line.empty() ? json{} : parse_object(line);
    const bool answered = field<bool>(answer, "ok").value_or(false);
    up += sample("bulwark_up", label, answered ? 1 : 0);
    if (!answered) continue;
    if (const auto version = field<std::string>(answer, "version"))
      versions += sample("bulwark_build_info", label + ",version=" + quoted(*version), 1);
    if (const auto version = field<std::string>(answer, "app_version"))
      app_versions += sample("bulwark_app_info", label + ",version=" + quoted(*version), 1);
    nodes.emplace_back(label, answer);
  }
  auto text = with_heading({"bulwark_up", "gauge", "Whether the node answers.", {}}, up) +
              with_heading({"bulwark_build_info", "gauge", "The version that runs; always 1.", {}}, versions);
  text += with_heading({"bulwark_app_info", "gauge", "The version of the application; always 1.", {}},
                       app_versions);
  text += all_samples(node_metrics(), nodes);
  std::string waits;
  for (const auto& [label, answer] : nodes)
    if (const auto store = answer.value("store", json{}); store.is_object())
      waits += application_samples(store_waits.name, label, store);
  text += with_heading(store_waits, waits);
  std::string warnings;
  for (const auto& [label, answer] : nodes)
    for (const auto& warning : warnings_in(answer))
      warnings += sample("bulwark_warning",
                         label + ",about=" + quoted(warning.about) +
                             ",level=" + quoted(std::string{warning.is_problem ? "problem" : "note"}),
                         1);
  text +=
      with_heading({"bulwark_warning", "gauge", "An active warning of the node; always 1.", {}}, warnings);
  for (const auto& described : peer_metrics()) {
    std::string samples;
    for (const auto& [label, answer] : nodes)
      for (const auto& peer : peers_in(answer))
        if (const auto value = described.read(peer))
          samples += sample(described.name,
                            label + ",peer=" + quoted(field<std::string>(peer, "id").value_or("?")), *value);
    text += with_heading(described, samples);
  }
  return text;
}

std::string all_metrics_text(const std::vector<std::pair<std::string, std::string>>& statuses,
                             const std::vector<std::pair<std::string, std::string>>& trees,
                             const std::vector<std::pair<std::string, std::string>>& application_responses) {
  std::vector<std::pair<std::string, json>> children, routers;
  for (const auto& [id, line] : trees)
    gather_children(parse_object(line).value("tree", json::object()), id, children);
  for (const auto& [id, line] : statuses) {
    const auto by_service = parse_object(line).value("routers", json::object());
    for (const auto& [name, counts] : by_service.items())
      routers.emplace_back("node=" + quoted(id) + ",service=" + quoted(name), counts);
  }
  return metrics_text(statuses) + all_samples(child_metrics(), children) + handler_metrics_text(trees) +
         all_samples(router_metrics(), routers) + application_metrics_text(application_responses);
}

}  // namespace bulwark::cluster
