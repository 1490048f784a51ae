// SPDX-License-Identifier: BSD-3-Clause
#include "cluster_contact.hpp"

#include <pwd.h>
#include <unistd.h>

#include <array>
#include <cstdlib>
#include <thread>

#include "advice.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "json_fields.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::chrono::milliseconds dial_limit{1500};
/// For the node in between to dial, and for the way there and back.
constexpr std::chrono::milliseconds way_limit{3000};

/// Empty if the environment names none.
std::filesystem::path place_of_contexts() {
  const char* chosen = std::getenv("XDG_CONFIG_HOME");
  const char* home = std::getenv("HOME");
  if (chosen && *chosen == '/') return std::filesystem::path{chosen} / program_name() / "contexts";
  if (home && *home == '/') return std::filesystem::path{home} / ".config" / program_name() / "contexts";
  return {};
}

std::vector<std::filesystem::path> all_contexts() {
  std::vector<std::filesystem::path> all;
  std::error_code ignored;
  for (const auto& one : std::filesystem::directory_iterator{place_of_contexts(), ignored})
    if (std::filesystem::exists(node_file_in(one.path()))) all.push_back(one.path());
  return all;
}

/// `name`: that of the cluster, with or without its random end; empty: the only one.
std::filesystem::path context_called(const std::string& name) {
  std::vector<std::filesystem::path> fitting;
  std::string names;
  for (const auto& one : all_contexts()) {
    const auto its = one.filename().string();
    names += ' ' + its;
    if (name.empty() || its == name || its.substr(0, its.rfind('-')) == name) fitting.push_back(one);
  }
  if (fitting.size() == 1) return fitting.front();
  if (names.empty())
    throw failure(exit_code::usage, "nobody has logged in to a cluster here",
                  "on one of its nodes, `bulwark invite --person NAME` prints how");
  throw failure(exit_code::usage, "it is not clear which cluster is meant",
                "expected --context with one of:" + names);
}

/// Commands use the certificate of its first node that has an address.
cluster_directory of_launcher(const cluster_directory& directory, const cluster_config& config) {
  for (const auto& one : config.nodes)
    if (auto own = load_node_file(directory.node_data(one.id)); own && !own->is_retired)
      return cluster_directory{directory.root(), std::make_shared<cluster_contact>(
                                                     directory.node_data(one.id), *std::move(own), config)};
  return directory;
}

}  // namespace

cluster_contact::cluster_contact(std::filesystem::path directory, node_file own,
                                 std::optional<cluster_config> launched)
    : directory_{std::move(directory)}, launched_{std::move(launched)}, own_{std::move(own)} {}

cluster_contact::cluster_contact(const std::string& door, join_token token)
    : token_{std::move(token)}, own_{.doors = {door}} {}

tls_connection cluster_contact::dial() {
  std::unique_lock guard{mutex_};
  const auto own = own_;
  std::vector<peer_address> doors;
  if (answered_) doors.push_back(*answered_);
  guard.unlock();
  const auto add = [&](const peer_address& one) {
    if (std::ranges::count(doors, one) == 0) doors.push_back(one);
  };
  for (const auto& one : own.doors) add(parse_address(one));
  for (const auto& [number, one] : own.known.nodes) add(admin_address_of(one.at));
  std::string first_problem;
  for (const auto& door : doors) try {
      auto line = token_ ? tls_connection::dial(door, {}, token_->authority, dial_limit)
                         : dial_node(door, own, directory_, 0, dial_limit);
      guard.lock();
      answered_ = door;
      return line;
    } catch (const std::runtime_error& problem) {
      if (first_problem.empty()) first_problem = to_string(door) + ": " + problem.what();
    }
  throw std::runtime_error{first_problem + (doors.size() > 1 ? "; nor does another node answer" : "")};
}

control_answer cluster_contact::ask(const std::string& node, const std::string& request,
                                    std::chrono::milliseconds limit) {
  auto how = control_answer::outcome::absent;
  try {
    auto line = dial();
    how = control_answer::outcome::broken;
    line.send(compact({{"node", node},
                       {"ask", parse_object(request)},
                       {"wait_ms", limit.count()},
                       {"by", user_name()},
                       {"token", token_ ? token_->secret : ""}}),
              limit + way_limit);
    auto answer = line.receive(limit + way_limit);
    const auto told = parse_object(answer);
    const auto unreached = field<std::string>(told, "unreached");
    if (!unreached) return {control_answer::outcome::answered, std::move(answer), {}};
    return {*unreached == "absent" ? control_answer::outcome::absent : control_answer::outcome::silent,
            {},
            refusal_in(told)};
  } catch (const std::exception& problem) {
    return {how, {}, problem.what()};
  }
}

nlohmann::json cluster_contact::require(const std::string& node, const nlohmann::json& request,
                                        std::chrono::milliseconds limit) {
  const auto answer = ask(node, compact(request), limit);
  if (!answer.ok())
    throw failure(exit_code::unreachable,
                  (node.empty() ? "the cluster" : node) + " cannot be reached: " + answer.error);
  auto told = parse_object(answer.line);
  if (field<bool>(told, "ok").value_or(false)) return told;
  throw failure(field<bool>(told, "no_quorum") ? exit_code::no_quorum : exit_code::unhealthy,
                refusal_in(told), field<std::string>(told, "advice").value_or(""));
}

enrolment::node_registry cluster_contact::refresh() {
  const auto told = require({}, {{"do", "nodes"}}, std::chrono::seconds{1});
  const std::lock_guard guard{mutex_};
  const auto before = own_.known;
  own_.cluster = told.at("cluster");
  own_.known.take_in(told.at("known").get<enrolment::node_registry>());
  if (own_.id == 0 && !token_ && own_.known != before) try {
      auto saved = load_node_file(directory_).value_or(own_);
      saved.known = own_.known;
      save_node_file(directory_, saved);
    } catch (const std::system_error&) {
      // A context may be read-only: then it serves as long as one of its nodes is left.
    }
  return own_.known;
}

cluster_config cluster_contact::config() {
  std::call_once(has_asked_, [this] {
    try {
      refresh();
    } catch (const failure& problem) {
      if (own_.id == 0 || problem.code() != exit_code::unreachable) throw;
    }
  });
  const std::lock_guard guard{mutex_};
  auto made = launched_.value_or(cluster_config{});
  made.cluster = own_.cluster;
  std::erase_if(made.nodes, [this](const node_entry& one) { return own_.known.is_retired(one.number); });
  for (const auto& [number, one] : own_.known.nodes)
    if (!made.find(name_of_node(number)))
      made.nodes.push_back({number, name_of_node(number), one.at.address, {}});
  return made;
}

std::filesystem::path contexts_directory() {
  if (auto place = place_of_contexts(); !place.empty()) return place;
  throw failure(exit_code::usage, "there is no place for contexts: HOME is not set");
}

cluster_directory resolve_cluster(const common_options& common) try {
  if (!common.at.empty()) static_cast<void>(parse_address(common.at));
  const std::array sources{common.directory.empty(), common.context.empty(), common.token_file.empty()};
  if (std::ranges::count(sources, false) > 1)
    throw failure(exit_code::usage, "--dir, --context and --token-file each name a cluster",
                  "give only one of them");
  if (!common.token_file.empty()) {
    if (common.at.empty()) throw failure(exit_code::usage, "--token-file takes --at HOST:PORT");
    return cluster_directory{
        common.at, std::make_shared<cluster_contact>(common.at, join_token::read(common.token_file))};
  }
  const bool is_named = !common.directory.empty();
  const bool wants_context = !is_named && !(common.context.empty() && common.at.empty());
  auto directory =
      wants_context ? cluster_directory{context_called(common.context)} : resolve_directory(common.directory);
  if (const auto config = load_config(directory)) {
    if (!common.at.empty())
      throw failure(exit_code::usage, "--at HOST:PORT has no effect on the directory of a launcher",
                    "give only one of --at and --dir");
    return of_launcher(directory, *config);
  }
  auto root = directory.root();
  if (!is_named && !wants_context) root.replace_filename("node");
  if (!is_named && !std::filesystem::exists(node_file_in(root)) && !all_contexts().empty())
    root = context_called({});
  auto own = load_node_file(root);
  if (!own) return directory;
  if (!common.at.empty()) own->doors.insert(own->doors.begin(), common.at);
  return cluster_directory{root, std::make_shared<cluster_contact>(root, *std::move(own))};
} catch (const std::invalid_argument& problem) {
  throw failure(exit_code::usage, std::string{"--at: "} + problem.what());
}

std::shared_ptr<cluster_contact> require_contact(const common_options& common) {
  const auto directory = resolve_cluster(common);
  if (directory.contact()) return directory.contact();
  require_config(directory);
  throw failure(exit_code::unhealthy, "the nodes of this cluster have no address for other machines",
                "start it with --tls, and with \"-- --address HOST\" at the end of the line");
}

bool is_here(const cluster_directory& directory, const std::string& node) {
  return !directory.contact() || directory.contact()->is_launched(node);
}

control_question to_node(const cluster_directory& directory, const std::string& node, std::string request) {
  return {directory.node_data(node), std::move(request),
          is_here(directory, node) ? nullptr : directory.contact(), node};
}

bool has_launcher(const cluster_directory& directory) {
  return !directory.contact() || directory.contact()->has_launcher();
}

std::vector<std::pair<std::string, std::string>> told_by_all(const cluster_directory& directory,
                                                             const std::string& request,
                                                             std::chrono::milliseconds limit) {
  const auto config = require_config(directory);
  std::vector<control_question> questions;
  questions.reserve(config.nodes.size());
  for (const auto& node : config.nodes) questions.push_back(to_node(directory, node.id, request));
  const auto answers = ask_all(questions, limit);
  std::vector<std::pair<std::string, std::string>> told;
  for (std::size_t i = 0; i < answers.size(); ++i)
    told.emplace_back(config.nodes[i].id, answers[i].ok() ? answers[i].line : "");
  return told;
}

failure nobody_answers(const cluster_directory& directory) {
  return {exit_code::unreachable, "no node of " + directory.root().string() + " answers",
          advice_to_start(has_launcher(directory))};
}

std::string user_name() {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> room{};
  ::getpwuid_r(::getuid(), &entry, room.data(), room.size(), &found);
  return found ? found->pw_name : std::to_string(::getuid());
}

std::string page_at(const std::string& monitor) {
  auto at = parse_address(monitor);
  if (is_wildcard(at.host)) at.host = "localhost";
  return "http://" + to_string(at) + '/';
}

void end_node(cluster_contact& by, const std::string& node, bool restarts, std::chrono::milliseconds limit) {
  const auto before =
      by.require(node, {{"do", restarts ? "restart" : "drain"}}).at("incarnation").get<std::uint64_t>();
  await_end(by, node, before, restarts, limit);
}

void await_end(cluster_contact& by, const std::string& node, std::uint64_t before, bool restarts,
               std::chrono::milliseconds limit) {
  for (const auto until = std::chrono::steady_clock::now() + limit; std::chrono::steady_clock::now() < until;
       std::this_thread::sleep_for(std::chrono::milliseconds{100})) {
    const auto answer = by.ask(node, R"({"do":"status"})", std::chrono::seconds{1});
    const auto told = parse_object(answer.line);
    const bool is_another = field<std::uint64_t>(told, "incarnation").value_or(before) != before;
    if (restarts ? is_another && told.value("state", "") == "up"
                 : is_another || answer.how == control_answer::outcome::absent)
      return;
  }
  throw failure(exit_code::unhealthy, node + (restarts ? " is not back in time" : " has not ended in time"),
                "see its log");
}

}  // namespace bulwark::cluster
