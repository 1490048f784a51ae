// SPDX-License-Identifier: BSD-3-Clause
#include "cluster_contact.hpp"

#include <pwd.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>
#include <thread>

#include "advice.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "json_fields.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::chrono::milliseconds connect_timeout{1500};
/// Allows extra time for the relaying node to connect, and for the round trip.
constexpr std::chrono::milliseconds relay_timeout{3000};

/// Returns an empty path if neither XDG_CONFIG_HOME nor HOME is an absolute path.
std::filesystem::path contexts_path() {
  const char* config_home = std::getenv("XDG_CONFIG_HOME");
  const char* home = std::getenv("HOME");
  if (config_home && *config_home == '/')
    return std::filesystem::path{config_home} / program_name() / "contexts";
  if (home && *home == '/') return std::filesystem::path{home} / ".config" / program_name() / "contexts";
  return {};
}

std::vector<std::filesystem::path> all_contexts() {
  std::vector<std::filesystem::path> contexts;
  std::error_code ignored;
  for (const auto& entry : std::filesystem::directory_iterator{contexts_path(), ignored})
    if (std::filesystem::exists(node_file_in(entry.path()))) contexts.push_back(entry.path());
  return contexts;
}

/// `name` is the cluster's name, with or without its random suffix. An empty name selects the only context.
std::filesystem::path find_context(const std::string& name) {
  std::vector<std::filesystem::path> matches;
  std::string names;
  for (const auto& context : all_contexts()) {
    const auto cluster_name = context.filename().string();
    names += ' ' + cluster_name;
    if (name.empty() || cluster_name == name || cluster_name.substr(0, cluster_name.rfind('-')) == name)
      matches.push_back(context);
  }
  if (matches.size() == 1) return matches.front();
  if (names.empty())
    throw failure(exit_code::usage, "you are not logged in to any cluster",
                  "run `bulwark invite --person NAME` on a node to get a login command");
  throw failure(exit_code::usage, "it is not clear which cluster is meant",
                "expected --context with one of:" + names);
}

/// Adds a contact that uses the certificate of the launcher's first node with an address, if there is one.
cluster_directory with_launcher_contact(const cluster_directory& directory, const cluster_config& config) {
  for (const auto& node : config.nodes)
    if (auto identity = load_node_file(directory.node_data(node.id)); identity && !identity->is_retired)
      return cluster_directory{
          directory.root(),
          std::make_shared<cluster_contact>(directory.node_data(node.id), *std::move(identity), config)};
  return directory;
}

}  // namespace

cluster_contact::cluster_contact(std::filesystem::path directory, node_file identity,
                                 std::optional<cluster_config> launched)
    : directory_{std::move(directory)}, launched_{std::move(launched)}, identity_{std::move(identity)} {}

cluster_contact::cluster_contact(const std::string& address, join_token token)
    : token_{std::move(token)}, identity_{.doors = {address}} {}

tls_connection cluster_contact::dial() {
  std::unique_lock guard{mutex_};
  const auto identity = identity_;
  std::vector<peer_address> addresses;
  if (last_address_) addresses.push_back(*last_address_);
  guard.unlock();
  const auto add = [&](const peer_address& address) {
    if (!std::ranges::contains(addresses, address)) addresses.push_back(address);
  };
  for (const auto& address : identity.doors) add(parse_address(address));
  for (const auto& [number, enrolled] : identity.known.nodes) add(admin_address_of(enrolled.at));
  std::string first_problem;
  for (const auto& address : addresses) try {
      auto connection = token_ ? tls_connection::dial(address, {}, token_->authority, connect_timeout)
                               : dial_node(address, identity, directory_, 0, connect_timeout);
      guard.lock();
      last_address_ = address;
      return connection;
    } catch (const std::runtime_error& problem) {
      if (first_problem.empty()) first_problem = to_string(address) + ": " + problem.what();
    }
  throw std::runtime_error{first_problem + (addresses.size() > 1 ? "; no other node answers either" : "")};
}

control_answer cluster_contact::ask(const std::string& node, const std::string& request,
                                    std::chrono::milliseconds timeout) {
  auto how = control_answer::outcome::absent;
  try {
    auto connection = dial();
    how = control_answer::outcome::broken;
    connection.send(compact({{"node", node},
                             {"ask", parse_object(request)},
                             {"wait_ms", timeout.count()},
                             {"by", user_name()},
                             {"token", token_ ? token_->secret : ""}}),
                    timeout + relay_timeout);
    auto answer = connection.receive(timeout + relay_timeout);
    const auto response = parse_object(answer);
    const auto unreached = field<std::string>(response, "unreached");
    if (!unreached) return {control_answer::outcome::answered, std::move(answer), {}};
    return {*unreached == "absent" ? control_answer::outcome::absent : control_answer::outcome::silent,
            {},
            refusal_in(response)};
  } catch (const std::exception& problem) {
    return {how, {}, problem.what()};
  }
}

nlohmann::json cluster_contact::require(const std::string& node, const nlohmann::json& request,
                                        std::chrono::milliseconds timeout) {
  const auto answer = ask(node, compact(request), timeout);
  if (!answer.ok())
    throw failure(exit_code::unreachable,
                  (node.empty() ? "the cluster" : node) + " cannot be reached: " + answer.error);
  auto response = parse_object(answer.line);
  if (field<bool>(response, "ok").value_or(false)) return response;
  throw failure(field<bool>(response, "no_quorum") ? exit_code::no_quorum : exit_code::unhealthy,
                refusal_in(response), field<std::string>(response, "advice").value_or(""));
}

enrolment::node_registry cluster_contact::refresh() {
  const auto response = require({}, {{"do", "nodes"}}, std::chrono::seconds{1});
  const std::lock_guard guard{mutex_};
  const auto before = identity_.known;
  identity_.cluster = response.at("cluster");
  identity_.known.take_in(response.at("known").get<enrolment::node_registry>());
  if (identity_.id == 0 && !token_ && identity_.known != before) try {
      auto saved = load_node_file(directory_).value_or(identity_);
      saved.known = identity_.known;
      save_node_file(directory_, saved);
    } catch (const std::system_error&) {
      // A context may be read-only. It then works for as long as one of the nodes that it lists remains.
    }
  return identity_.known;
}

cluster_config cluster_contact::config() {
  std::call_once(first_refresh_, [this] {
    try {
      refresh();
    } catch (const failure& problem) {
      if (identity_.id == 0 || problem.code() != exit_code::unreachable) throw;
    }
  });
  const std::lock_guard guard{mutex_};
  auto merged = launched_.value_or(cluster_config{});
  merged.cluster = identity_.cluster;
  std::erase_if(merged.nodes,
                [this](const node_entry& enrolled) { return identity_.known.is_retired(enrolled.number); });
  for (const auto& [number, enrolled] : identity_.known.nodes)
    if (!merged.find(name_of_node(number)))
      merged.nodes.push_back({number, name_of_node(number), enrolled.at.address, {}});
  return merged;
}

std::filesystem::path contexts_directory() {
  if (auto path = contexts_path(); !path.empty()) return path;
  throw failure(exit_code::usage, "cannot locate the directory for login contexts: HOME is not set");
}

cluster_directory resolve_cluster(const common_options& common) try {
  if (!common.at.empty()) static_cast<void>(parse_address(common.at));
  const std::array sources{common.directory.empty(), common.context.empty(), common.token_file.empty()};
  if (std::ranges::count(sources, false) > 1)
    throw failure(exit_code::usage, "--dir, --context and --token-file each name a cluster",
                  "give only one of them");
  if (!common.token_file.empty()) {
    if (common.at.empty()) throw failure(exit_code::usage, "--token-file requires --at HOST:PORT");
    return cluster_directory{
        common.at, std::make_shared<cluster_contact>(common.at, join_token::read(common.token_file))};
  }
  const bool is_named = !common.directory.empty();
  const bool wants_context = !is_named && !(common.context.empty() && common.at.empty());
  auto directory =
      wants_context ? cluster_directory{find_context(common.context)} : resolve_directory(common.directory);
  if (const auto config = load_config(directory)) {
    if (!common.at.empty())
      throw failure(exit_code::usage, "--at HOST:PORT has no effect on the directory of a launcher",
                    "give only one of --at and --dir");
    return with_launcher_contact(directory, *config);
  }
  auto root = directory.root();
  if (!is_named && !wants_context) root.replace_filename("node");
  if (!is_named && !std::filesystem::exists(node_file_in(root)) && !all_contexts().empty())
    root = find_context({});
  auto identity = load_node_file(root);
  if (!identity) return directory;
  if (!common.at.empty()) identity->doors.insert(identity->doors.begin(), common.at);
  return cluster_directory{root, std::make_shared<cluster_contact>(root, *std::move(identity))};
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
                                                             std::chrono::milliseconds timeout) {
  const auto config = require_config(directory);
  std::vector<control_question> questions;
  questions.reserve(config.nodes.size());
  for (const auto& node : config.nodes) questions.push_back(to_node(directory, node.id, request));
  const auto answers = ask_all(questions, timeout);
  std::vector<std::pair<std::string, std::string>> responses;
  responses.reserve(answers.size());
  for (std::size_t i = 0; i < answers.size(); ++i)
    responses.emplace_back(config.nodes[i].id, answers[i].ok() ? answers[i].line : "");
  return responses;
}

failure nobody_answers(const cluster_directory& directory) {
  return {exit_code::unreachable, "no node of " + directory.root().string() + " answers",
          advice_to_start(has_launcher(directory))};
}

std::string user_name() { return user_name(::getuid()); }

std::string user_name(std::uint32_t id) {
  passwd entry{};
  passwd* found = nullptr;
  std::array<char, 4096> buffer{};
  ::getpwuid_r(id, &entry, buffer.data(), buffer.size(), &found);
  return found ? found->pw_name : std::to_string(id);
}

std::string page_at(const std::string& monitor) {
  auto address = parse_address(monitor);
  if (is_wildcard(address.host)) address.host = "localhost";
  return "http://" + to_string(address) + '/';
}

void end_node(cluster_contact& contact, const std::string& node, bool restarts,
              std::chrono::milliseconds timeout) {
  const auto old_incarnation =
      contact.require(node, {{"do", restarts ? "restart" : "drain"}}).at("incarnation").get<std::uint64_t>();
  await_end(contact, node, old_incarnation, restarts, timeout);
}

void await_end(cluster_contact& contact, const std::string& node, std::uint64_t old_incarnation,
               bool restarts, std::chrono::milliseconds timeout) {
  for (const auto deadline = std::chrono::steady_clock::now() + timeout;
       std::chrono::steady_clock::now() < deadline;
       std::this_thread::sleep_for(std::chrono::milliseconds{100})) {
    const auto answer = contact.ask(node, R"({"do":"status"})", std::chrono::seconds{1});
    const auto response = parse_object(answer.line);
    const bool has_restarted =
        field<std::uint64_t>(response, "incarnation").value_or(old_incarnation) != old_incarnation;
    if (restarts ? has_restarted && response.value("state", "") == "up"
                 : has_restarted || answer.how == control_answer::outcome::absent)
      return;
  }
  throw failure(exit_code::unhealthy,
                node + (restarts ? " did not restart in time" : " did not exit in time"), "see its log");
}

}  // namespace bulwark::cluster
