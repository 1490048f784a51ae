// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>

#include "admin/job_admin_service_name.hpp"
#include "admin/json_fields.hpp"
#include "admin_requests.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "node/audit/audit_actor.hpp"
#include "node/group_json.hpp"

namespace bulwark::node {

namespace {

using enrolment::right;
using nlohmann::json;

constexpr std::chrono::milliseconds handshake_timeout{3000};

struct admin_caller {
  right permission = right::none;
  std::string name{};
  /// The node that the caller's CA-signed certificate names, even if the registry rejects that node.
  std::uint32_t certified_node = 0;
};

admin_caller authenticate(const enrollment_context& context, const cluster::tls_connection& connection,
                          const json& envelope) {
  const auto file = context.registry->file();
  const auto& known = file->known;
  const auto peer = connection.peer();
  admin_caller unauthorized;
  for (const auto& name : peer.names)
    if (connection.is_vouched_for())
      unauthorized.certified_node =
          std::max(unauthorized.certified_node, node_named(name, context.facts->cluster));
  auto node = known.node_with(peer.key);
  if (node == 0 && cluster::objection_to(known, unauthorized.certified_node, peer.key).empty())
    node = unauthorized.certified_node;
  // A node that forwards a request names the original caller in "for". A command that runs on a node's
  // machine names its user in "by".
  if (node != 0)
    return {right::node, envelope.value("for", envelope.value("by", "") + '@' + cluster::name_of_node(node))};
  for (const auto& [name, user] : known.persons)
    if (user.key == peer.key) return {user.may, name};
  const auto* invitation = known.invitation_for(fingerprint_of(envelope.value("token", "")), unix_ms());
  return invitation && invitation->may != right::node ? admin_caller{invitation->may, invitation->name}
                                                      : unauthorized;
}

json deny_access(const cluster::tls_connection& connection, const std::string& reason) {
  complain("admin " + connection.peer_host() + reason,
           "admin: refused " + connection.peer_host() + ": " + reason);
  return failure(access_denied);
}

json unreachable_error(bool is_absent, const std::string& reason) {
  auto response = failure(reason);
  response["unreached"] = is_absent ? "absent" : "silent";
  return response;
}

json forward_to_node(const enrollment_context& context, std::uint32_t node, json envelope,
                     const admin_caller& caller, std::chrono::milliseconds timeout) {
  const auto file = context.registry->file();
  if (!file->known.nodes.contains(node)) return unreachable_error(true, "the cluster has no such node");
  envelope["for"] = caller.name;
  envelope.erase("token");
  bool is_absent = true;
  try {
    auto connection = cluster::dial_node(
        cluster::admin_address_of(file->known.nodes.at(node).at), *file, context.registry->options().data,
        node, std::min(timeout + std::chrono::milliseconds{500}, handshake_timeout));
    is_absent = false;
    connection.send(cluster::compact(envelope), timeout);
    return cluster::parse_object(connection.receive(timeout + std::chrono::milliseconds{500}));
  } catch (const std::runtime_error& problem) {
    return unreachable_error(is_absent, "its admin port: " + std::string{problem.what()});
  }
}

std::string describe_fields(const json& request, std::initializer_list<const char*> names) {
  std::string text;
  for (const auto* name : names)
    if (request.contains(name) && !cluster::field<std::string>(request, name).value_or("-").empty())
      text += std::string{" "} + name + '=' + cluster::compact(request.at(name)).substr(0, 300);
  return text;
}

/// Writes a line to the text log. It omits tokens, message texts and the individual chunks of a backup
/// transfer.
void log_change(const admin_caller& caller, const json& request) {
  if (request.contains("offset")) return;
  auto arguments = describe_fields(
      request, {"node", "to", "by", "change", "actor", "service", "person", "may", "count", "uses", "force"});
  // Commands such as `keys delete` are messages to one of bulwark's own services.
  if (is_admin_service(cluster::field<std::string>(request, "service").value_or("")))
    arguments += describe_fields(read_shallow(cluster::field<std::string>(request, "text").value_or("")),
                                 {"action", "what", "service", "key", "name", "id", "whom"});
  spdlog::info("admin: {} asks for {}{}", caller.name, request.value("do", ""), arguments);
}

/// `keys export` begins with this question. Only its exact text counts, so no parser can read it otherwise.
bool only_describes_keys(const json& request) {
  const auto text = cluster::field<std::string>(request, "text").value_or("");
  const auto service = cluster::field<std::string>(read_shallow(text), "service").value_or("");
  return request.at("service") == key_admin_name &&
         text == cluster::compact({{"action", "describe"}, {"service", service}});
}

bool is_allowed(right held, const admin_operation& operation, const json& request) {
  if (operation.name != "ask" ||
      !is_admin_service(cluster::field<std::string>(request, "service").value_or("")))
    return includes(held, operation.permission);
  return includes(held, right::manage) || (held == right::backup && only_describes_keys(request));
}

std::string describe_right(right held) {
  if (held == right::backup) return "read and take backups";
  if (held == right::manage) return "read, and manage jobs, workflows and keys";
  return name_of_right(held);
}

void record_admission(const enrollment_context& context, json request, const json& response) {
  const bool is_node = request.at("do") == "join";
  request["caller"] = is_node ? cluster::name_of_node(response.at("id")) : response.value("person", "");
  const admin_operation admission{request.at("do"), right::operate, transport::admin_port, {}};
  if (const auto entry = describe_change(admission, request, transport::admin_port))
    caf::anon_send(context.audit, entry->answered_by({{"ok", true}}));
}

json handle_envelope(const enrollment_context& context, const cluster::tls_connection& connection,
                     const json& envelope) {
  auto request = envelope.value("ask", json::object());
  const auto verb = request.value("do", "");
  if (verb == "join" || verb == "login") {
    auto response = admit(context, request, envelope.value("token", ""), connection.peer().key);
    if (response.is_null()) return deny_access(connection, "a token that is not valid");
    if (response.value("ok", false)) record_admission(context, request, response);
    return response;
  }
  auto caller = authenticate(context, connection, envelope);
  if (caller.permission == right::none && catch_up(context)) {
    caller = authenticate(context, connection, envelope);
  } else if (caller.permission == right::none && verb == "greet") {
    // The peer treats a rejection as final, so do not reject it without a quorum.
    if (caller.certified_node <= context.registry->file()->known.highest) return no_quorum_error();
    // All nodes that this node knows may have been replaced while it was down.
    caller.permission = right::node;
  }
  if (caller.permission == right::none) {
    const bool is_retired =
        caller.certified_node != 0 && context.registry->file()->known.is_retired(caller.certified_node);
    return deny_access(connection, is_retired
                                       ? cluster::name_of_node(caller.certified_node) + ", which was retired"
                                       : "a token or certificate that is not known");
  }
  const auto* operation = context.operations->find(verb, transport::admin_port);
  if (!operation) return failure("the admin port of this node does not support the requested operation");
  request["caller"] = caller.name;
  if (!is_allowed(caller.permission, *operation, request)) {
    if (const auto entry = describe_denial(*operation, request)) caf::anon_send(context.audit, *entry);
    return failure(caller.name + " may only " + describe_right(caller.permission));
  }
  const std::chrono::milliseconds timeout{
      std::clamp<std::int64_t>(envelope.value("wait_ms", 15'000), 1, 7'200'000)};
  if (const auto node = envelope.value("node", ""); !node.empty() && node != context.facts->id)
    return forward_to_node(context, cluster::number_of(node), envelope, caller, timeout);
  if (operation->takes_user) request["person"] = caller.name;
  if (operation->permission != right::read && operation->permission != right::node)
    log_change(caller, request);
  if (operation->is_offered_on(transport::socket)) return ask_control_socket(context, request, timeout);
  return run_audited(context.audit, describe_change(*operation, request, transport::admin_port),
                     [&] { return std::get<direct_handler>(operation->handler)(request); });
}

}  // namespace

json ask_control_socket(const enrollment_context& context, const json& request,
                        std::chrono::milliseconds timeout) {
  const auto answer = cluster::ask({context.registry->options().data, cluster::compact(request)}, timeout);
  return answer.ok()
             ? cluster::parse_object(answer.line)
             : unreachable_error(answer.how == cluster::control_answer::outcome::absent, answer.error);
}

void serve_admin(const enrollment_context& context, cluster::unique_fd socket,
                 const std::function<void()>& on_request) try {
  auto connection =
      cluster::tls_connection::accept(std::move(socket), context.registry->options().tls, handshake_timeout);
  const bool is_known = authenticate(context, connection, json::object()).permission != right::none;
  auto envelope = read_shallow(connection.receive(is_known ? 20 * handshake_timeout : 2 * handshake_timeout));
  on_request();
  if (!envelope.is_object()) envelope = json::object();
  json response;
  try {
    response = handle_envelope(context, connection, envelope);
  } catch (const json::exception&) {
    response = failure("a field of the request is missing or has the wrong type");
  } catch (const std::exception& problem) {
    response = failure(problem.what());
  }
  connection.send(cluster::compact(response), 20 * handshake_timeout);
} catch (const std::exception& problem) {
  spdlog::debug("admin: a connection failed: {}", problem.what());
}

}  // namespace bulwark::node
