// SPDX-License-Identifier: BSD-3-Clause
#include <iomanip>
#include <iostream>
#include <set>
#include <sstream>

#include "admin/cluster_contact.hpp"
#include "bulwark/actors/core/rfc3339.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "part_command.hpp"

namespace bulwark {

namespace {

using span_list = std::vector<nlohmann::ordered_json>;

std::int64_t start_of(const nlohmann::ordered_json& span) { return span.at("start_us"); }
std::int64_t end_of(const nlohmann::ordered_json& span) {
  return start_of(span) + span.at("duration_us").get<std::int64_t>();
}

std::string milliseconds_text(std::int64_t microseconds) {
  return (std::ostringstream{} << std::fixed << std::setprecision(1)
                               << static_cast<double>(microseconds) / 1000 << " ms")
      .str();
}

/// Adds the columns that both tables have.
nlohmann::ordered_json span_row(nlohmann::ordered_json span) {
  span["took"] = milliseconds_text(span.at("duration_us"));
  const std::string detail = span.at("detail"), error = span.at("error");
  if (!error.empty()) span["detail"] = detail + (detail.empty() ? "" : "; ") + "failed: " + error;
  return span;
}

void print_requests(const span_list& spans) {
  auto rows = nlohmann::ordered_json::array();
  for (const auto& span : spans) {
    auto& row = rows.emplace_back(span_row(span));
    row["started"] =
        detail::format_rfc3339({std::chrono::sys_seconds{std::chrono::seconds{start_of(span) / 1'000'000}}});
  }
  print_rows(rows, {"trace", "started", "took", "node", "name", "detail"});
}

/// @pre The spans are sorted by their start, and there is at least one.
void print_waterfall(const span_list& spans) {
  constexpr std::int64_t width = 24;
  constexpr std::size_t indent_max = 24;
  const auto begin = start_of(spans.front());
  const auto length = end_of(std::ranges::max(spans, {}, end_of)) - begin + 1;
  std::set<std::string> ids;
  for (const auto& span : spans) ids.insert(span.at("id").get<std::string>());
  std::map<std::string, span_list> by_parent;
  for (const auto& span : spans) {
    const std::string parent = span.at("parent");
    by_parent[ids.contains(parent) ? parent : ""].push_back(span);
  }
  auto rows = nlohmann::ordered_json::array();
  const std::function<void(const std::string&, std::size_t)> add_children = [&](const std::string& parent,
                                                                                std::size_t indent) {
    for (const auto& span : std::exchange(by_parent[parent], {})) {
      auto& row = rows.emplace_back(span_row(span));
      std::string bar(width, '.');
      std::fill(bar.begin() + (start_of(span) - begin) * width / length,
                bar.begin() + (end_of(span) - begin) * width / length + 1, '#');
      row["timeline"] = bar;
      row["start"] = milliseconds_text(start_of(span) - begin);
      row["span"] = std::string(std::min(indent, indent_max), ' ') + span.at("name").get<std::string>();
      add_children(span.at("id"), indent + 2);
    }
  };
  add_children("", 0);
  print_rows(rows, {"span", "node", "start", "took", "timeline", "detail"});
}

void show_traces(const cluster::common_options& common, const std::string& id) {
  const auto directory = cluster::resolve_cluster(common);
  const auto responses =
      cluster::told_by_all(directory, nlohmann::json{{"do", "traces"}, {"trace", id}}.dump(), common.timeout);
  span_list spans;
  std::vector<std::string> missing_nodes;
  for (const auto& [node, line] : responses) {
    const auto response = nlohmann::ordered_json::parse(line, nullptr, false);
    if (response.contains("spans")) {
      spans.insert(spans.end(), response.at("spans").begin(), response.at("spans").end());
    } else {
      missing_nodes.push_back(node);
    }
  }
  if (missing_nodes.size() == responses.size()) throw cluster::nobody_answers(directory);
  if (!id.empty() && spans.empty())
    throw cluster::failure{
        cluster::exit_code::unhealthy, "no running node has spans of this trace",
        "nodes keep only recent requests that were slow, failed or sampled; see --trace-sample"};
  std::ranges::stable_sort(spans, {}, start_of);
  print_reply(common, {{"spans", spans}, {"missing_nodes", missing_nodes}}, [&] {
    if (id.empty()) {
      print_requests(spans);
    } else {
      print_waterfall(spans);
    }
    for (const auto& node : missing_nodes)
      std::cout << "The spans of " << node << " are missing, because it did not answer.\n";
  });
}

}  // namespace

int run_trace_command(int argc, char** argv) {
  CLI::App app{"List recent slow and failed requests, or show the waterfall of one trace",
               cluster::program_name() + " trace"};
  std::string id;
  const auto check_id = [](const std::string& text) -> std::string {
    return text.size() == 32 && text.find_first_not_of("0123456789abcdef") == std::string::npos
               ? ""
               : "expected 32 lowercase hexadecimal digits";
  };
  app.add_option("ID", id, "Trace ID, from the X-Trace-Id header or a log line")->check(check_id);
  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] { show_traces(common, id); });
}

}  // namespace bulwark
