// SPDX-License-Identifier: BSD-3-Clause
#include "admin_requests.hpp"

#include <algorithm>
#include <cstdlib>
#include <functional>
#include <thread>

#include "backup_transfer.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "enrol.hpp"
#include "node/architecture.hpp"
#include "node/group_json.hpp"
#include "node/logging.hpp"
#include "node/release_roles.hpp"
#include "os/whole_file.hpp"

namespace bulwark::node {

namespace {

using enrolment::command;
using enrolment::refusal;
using enrolment::right;
using nlohmann::json;

constexpr std::int64_t clock_skew_max_s = 1800;

json response_for(const enrollment_context& context, const std::optional<enrolment::verdict>& verdict) {
  if (!verdict) return no_quorum_error();
  const auto node = cluster::name_of_node(verdict->node);
  switch (verdict->why) {
    case refusal::none: return {{"ok", true}};
    case refusal::not_founded:
      return failure("the cluster cannot admit nodes or users yet: " + registry_creation_blocker(context));
    case refusal::no_such_token: return nullptr;
    case refusal::address_taken:
      return failure("that is the address of " + node +
                     ": give another with --address, or get a token from \"invite --replaces " + node + '"');
    case refusal::full: return failure("a cluster has at most 32 nodes, 128 users and 64 open invitations");
    case refusal::unknown: return failure("the cluster knows no such node or user");
    case refusal::unsafe:
      return failure(
          "this would leave one voter and one durable copy of the data; add another node first, or use "
          "--force");
    case refusal::last_node: return failure("it is the last node of the cluster");
    case refusal::malformed: break;
  }
  return failure("the request is malformed");
}

/// Retries for two seconds, because a new cluster needs a moment to create its node registry.
std::optional<enrolment::verdict> submit_to_registry(const enrollment_context& context,
                                                     const command& change) {
  for (int retries = 20;; --retries) {
    const auto verdict = context.registry->submit(context.branches->replica(), {{"command", change}});
    if (!verdict || verdict->why != refusal::not_founded || retries == 0) return verdict;
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
  }
}

std::filesystem::path ca_key_path(const enrollment_context& context) {
  return context.registry->options().tls.authority.parent_path() / "ca.key";
}

/// Returns why the node cannot join with this address, or an empty string if it can.
std::string join_rejection_reason(const enrollment_context& context, const json& request,
                                  const enrolment::contact& contact) {
  if (const auto architecture = processor_architecture();
      request.value("architecture", architecture) != architecture)
    return "the cluster runs on " + architecture +
           ", and this machine has another processor architecture, whose results would differ";
  const auto skew_s = request.at("now_ms").get<std::int64_t>() / 1000 - unix_ms() / 1000;
  if (std::abs(skew_s) > clock_skew_max_s)
    return "this machine's clock is " + std::to_string(std::abs(skew_s) / 60) + " min " +
           (skew_s < 0 ? "behind " : "ahead of ") + context.facts->id + "'s: set it first";
  const auto address = cluster::parse_address(contact.address);
  if (address.port > 65535 - cluster::monitor_above || contact.zone.size() > 64)
    return "the address or the zone is out of range";
  if (is_loopback(address.host) && !is_loopback(context.registry->options().address.host))
    return "other machines cannot reach " + contact.address + ": give --address as they see it";
  if (!std::filesystem::exists(ca_key_path(context)))
    return context.facts->id + " has no ca.key beside its ca.crt, so it cannot admit nodes";
  // Releases that do not name their architecture would replay the log under older rules.
  if (const auto group = context.branches->board()->latest();
      group && !request.contains("architecture") && member_without(third_rules_role, *group).empty())
    return "this machine runs an older release than all nodes of the cluster: upgrade it first";
  if (request.value("newest_version", consensus::first_cluster_version) < consensus::cluster_version())
    return "this machine runs an older release than all nodes of the cluster: upgrade it first";
  const auto reason = cluster::connection_error_for(address, std::chrono::seconds{3});
  return reason.empty() ? ""
                        : context.facts->id + " cannot reach " + contact.address + " (" + reason +
                              "): open the port, or give --address as others see it";
}

json invite(const enrollment_context& context, const json& request) {
  const auto& options = context.registry->options();
  const std::string name = request.at("person");
  const auto is_plain = [](char letter) { return letter > ' ' || letter < 0; };
  if (name.size() > 64 || !std::ranges::all_of(name, is_plain))
    return failure("expected a name of up to 64 bytes without spaces");
  if (name.empty() && !std::filesystem::exists(ca_key_path(context)))
    return failure("the key of the CA is needed to admit nodes; expected it at " +
                   ca_key_path(context).string());
  auto permission = right::node;
  if (!name.empty()) permission = right::read;
  for (const auto role : {right::backup, right::manage, right::operate})
    if (!name.empty() && request.at("may") == name_of_right(role)) permission = role;
  // An earlier release would take either of these for more than full control.
  if ((permission == right::backup || permission == right::manage) && !consensus::is_upgrade_finalized())
    return failure(consensus::unfinalized_text("this role"));
  const auto now_ms = unix_ms();
  const enrolment::invitation invitation{
      now_ms + std::int64_t{request.at("seconds").get<std::uint32_t>()} * 1000, request.at("uses"),
      permission, name, request.at("replaces")};
  auto response = response_for(
      context, submit_to_registry(context, {.what = command::kind::invite,
                                            .token = request.at("token").get<std::string>().substr(0, 32),
                                            .terms = invitation,
                                            .now_ms = now_ms}));
  response["authority"] = read_holder(options.tls.authority).key;
  response["may"] = name_of_right(permission);
  response["door"] = context.facts->admin;
  return response;
}

/// Waits up to a second for joining nodes first, so that the safety check counts them.
json retire(const enrollment_context& context, const json& request) {
  const command leave{
      .what = command::kind::leave, .number = request.at("node"), .is_forced = request.at("force")};
  const auto is_joining = [](const auto& entry) { return entry.second.is == enrolment::standing::joining; };
  for (int retries = 20; retries > 0 && std::ranges::any_of(context.registry->applied().nodes, is_joining);
       --retries)
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
  const auto stays = [&](const auto& entry) {
    return entry.first != leave.number && entry.second.is == enrolment::standing::in;
  };
  const auto copies = context.partitions->overview().copies;
  if (std::ranges::contains(context.partitions->needed_nodes(), leave.number) &&
      std::ranges::count_if(context.registry->applied().nodes, stays) < copies)
    return failure("each partition needs " + std::to_string(copies) +
                   " nodes, so another node must join before this one can retire");
  return response_for(context, submit_to_registry(context, leave));
}

json cancel_retirement(const enrollment_context& context, const json& request) {
  const std::uint32_t node = request.at("node");
  if (!context.branches->board()->latest()) return no_quorum_error();
  if (!consensus::is_upgrade_finalized()) return failure(consensus::unfinalized_text("`retire --cancel`"));
  auto response =
      response_for(context, submit_to_registry(context, {.what = command::kind::stay, .number = node}));
  if (response.value("ok", false) && catch_up(context) && context.registry->applied().has_ended(node))
    return failure(cluster::name_of_node(node) + " is retired already; join its machine as a new node");
  return response;
}

json drain_or_restart(const enrollment_context& context, const json& request) {
  const bool restarts = request.at("do") == "restart";
  if (restarts && !context.registry->options().is_supervised)
    return failure("nothing would start " + context.facts->id +
                   " again; if it runs under a process supervisor, start it with --supervised");
  context.stop(restarts);
  return {{"ok", true}, {"incarnation", context.facts->incarnation}};
}

json no_store_error() {
  return failure("client TLS is not available: this program is built without the store");
}

json set_client_tls(const enrollment_context& context, const json& request) {
  if (!context.primary->listener()) return no_store_error();
  const bool is_on = request.at("enabled");
  const std::string hosts = request.at("names");
  const auto is_plain = [](unsigned char letter) {
    return std::isalnum(letter) != 0 ||
           std::string_view{",.-_:*"}.find(static_cast<char>(letter)) != std::string_view::npos;
  };
  if (hosts.size() > 4096 || !std::ranges::all_of(hosts, is_plain))
    return failure("expected DNS names or IP addresses, with commas, in up to 4096 bytes");
  if (is_on && !std::filesystem::exists(ca_key_path(context)))
    return failure("the key of the CA is needed to issue certificates; expected it at " +
                   ca_key_path(context).string());
  const auto group = context.branches->board()->latest();
  if (!group) return no_quorum_error();
  if (const auto reason = member_without(third_rules_role, *group); !reason.empty())
    return failure("client TLS requires an upgrade of all nodes: " + reason);
  return response_for(context, submit_to_registry(context, {.what = command::kind::set_client_tls,
                                                            .number = is_on ? 1U : 0U,
                                                            .key = hosts}));
}

json describe_client_tls(const enrollment_context& context, const json& /*request*/) {
  const auto& options = context.registry->options();
  const auto file = context.registry->file();
  const auto listener = context.primary->listener();
  if (!listener) return no_store_error();
  return {{"ok", true},
          {"cluster", file->cluster},
          {"enabled", file->known.has_client_tls},
          {"names", file->known.client_hosts},
          {"ca", cluster::read_whole(options.tls.authority).value()},
          {"host", is_wildcard(listener->host) ? options.address.host : listener->host},
          {"port", context.primary->port()},
          {"serves_tls", !listener->certificate.empty()},
          {"has_own_certificate", !options.resp_certificate.empty()}};
}

json list_nodes(const enrollment_context& context, const json& /*request*/) {
  return {{"ok", true}, {"cluster", context.facts->cluster}, {"known", context.registry->file()->known}};
}

json merge_peer_registry(const enrollment_context& context, const json& request) {
  context.registry->merge(request.at("known").get<enrolment::node_registry>());
  return list_nodes(context, request);
}

json read_logs(const enrollment_context& context, const json& request) {
  const bool is_same_process =
      request.value("incarnation", context.facts->incarnation) == context.facts->incarnation;
  const auto [last, lines] = recent_lines(is_same_process ? request.value("after", std::uint64_t{0}) : 0,
                                          request.value("newest", SIZE_MAX));
  return {{"ok", true}, {"incarnation", context.facts->incarnation}, {"last", last}, {"lines", lines}};
}

json revoke_access(const enrollment_context& context, const json& request) {
  return response_for(context, submit_to_registry(context, {.what = command::kind::revoke,
                                                            .terms = {.name = request.at("person")}}));
}

json set_voter_count(const enrollment_context& context, const json& request) {
  if (request.at("count") != 0 && context.registry->options().accept_quorum != 0)
    return failure("a cluster with a custom accept quorum cannot choose its voters automatically");
  return response_for(context, submit_to_registry(context, {.what = command::kind::set_voters,
                                                            .number = request.at("count")}));
}

}  // namespace

const char* name_of_right(right held) {
  if (held == right::backup) return "backup";
  if (held == right::manage) return "manage";
  return held == right::read ? "read" : "operate";
}

json no_quorum_error() {
  auto response = failure("no quorum: nodes cannot join or leave until a majority of voters is up");
  response["no_quorum"] = true;
  return response;
}

bool catch_up(const enrollment_context& context) {
  return context.registry->submit(context.branches->replica(), json::object()).has_value();
}

json admit(const enrollment_context& context, const json& request, const std::string& secret,
           const std::string& key) {
  if (!catch_up(context)) return no_quorum_error();
  command admission{
      .what = command::kind::admit, .token = fingerprint_of(secret), .key = key, .now_ms = unix_ms()};
  const bool is_node = request.at("do") == "join";
  auto known = context.registry->file()->known;
  const auto find_user = [&] {
    return std::ranges::find(known.persons, key, [](const auto& entry) { return entry.second.key; });
  };
  const auto* invitation = known.invitation_for(admission.token, admission.now_ms);
  const bool is_known = is_node ? known.node_with(key) != 0 : find_user() != known.persons.end();
  if (key.empty() || (!is_known && (!invitation || is_node != (invitation->may == right::node))))
    return nullptr;
  if (is_node) {
    admission.at = {0, request.at("address"), request.at("zone")};
    if (std::filesystem::exists(incoming_state_in(context.registry->options().data)))
      return failure("the cluster is about to restore a backup; join after it has restarted");
    if (const auto problem = join_rejection_reason(context, request, admission.at); !problem.empty())
      return failure(problem);
  }
  const auto verdict = submit_to_registry(context, admission);
  auto response = response_for(context, verdict);
  if (!verdict || verdict->why != refusal::none) return response;
  known = context.registry->file()->known;
  response.update({{"cluster", context.facts->cluster},
                   {"known", known},
                   {"authority", cluster::read_whole(context.registry->options().tls.authority).value()}});
  if (is_node) {
    response.update({{"id", verdict->node},
                     {"voters", ask_control_socket(context, {{"do", "status"}}).at("voters")},
                     {"authority_key", cluster::read_whole(ca_key_path(context)).value()}});
    spdlog::info("admin: n{} joins as {}", verdict->node, admission.at.address);
  } else if (find_user() != known.persons.end()) {
    response.update({{"person", find_user()->first}, {"may", name_of_right(find_user()->second.may)}});
    spdlog::info("admin: {} logs in", find_user()->first);
  }
  return response;
}

std::vector<admin_operation> enrollment_operations(const enrollment_context& context) {
  const auto row = [&context](const char* name, right permission, auto* handler) {
    return admin_operation{name, permission, transport::admin_port,
                           direct_handler{std::bind_front(handler, context)}};
  };
  return {
      row("greet", right::node, merge_peer_registry),
      row("nodes", right::read, list_nodes),
      row("logs", right::read, read_logs),
      row("client_tls", right::read, describe_client_tls),
      row("set_client_tls", right::operate, set_client_tls),
      row("invite", right::operate, invite),
      row("revoke", right::operate, revoke_access),
      row("retire", right::operate, retire),
      row("cancel_retire", right::operate, cancel_retirement),
      row("voters", right::operate, set_voter_count),
      row("drain", right::operate, drain_or_restart),
      row("restart", right::operate, drain_or_restart),
      row("keep_state", right::backup, prepare_backup_download),
      row("read_state", right::backup, read_backup_chunk),
      row("write_state", right::operate, write_backup_chunk),
      row("take_state", right::operate, restore_uploaded_backup),
  };
}

}  // namespace bulwark::node
