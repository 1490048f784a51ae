// SPDX-License-Identifier: BSD-3-Clause
#include "page_routes.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <set>

#include "admin/json_fields.hpp"
#include "application_queries.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/peer_directory.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/cluster/host_header.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "node/group_json.hpp"
#include "node/json_parcel.hpp"
#include "page_files.hpp"
#include "page_tokens.hpp"

namespace bulwark::node {

namespace {

using nlohmann::json;

/// The status collector's own timeouts are shorter than this.
constexpr std::chrono::seconds collector_request_timeout{30};

/// Returns the hosts that the dashboard may call, and that may be its origin. This lets the dashboard fail
/// over when the node that served it is down.
std::set<std::string> hosts_of_cluster(const monitor_options& options, const web_request& request) {
  std::set<std::string> hosts{options.host, options.at.host};
  const auto peers = options.peers->latest();
  for (const auto& [number, address] : peers->addresses) hosts.insert(address.host);
  std::erase_if(hosts, [](const std::string& host) {
    // A content security policy cannot name an IPv6 address.
    return is_loopback(host) || is_wildcard(host) || !std::ranges::all_of(host, [](unsigned char letter) {
             return std::isalnum(letter) != 0 || letter == '.' || letter == '-';
           });
  });
  if (is_loopback(cluster::host_without_port(request.host))) hosts.insert({"127.0.0.1", "localhost"});
  return hosts;
}

bool has_allowed_origin(const monitor_options& options, const web_request& request) {
  const auto scheme_end = request.origin.find("://");
  if (scheme_end == std::string::npos) return request.origin.empty();
  const auto authority = request.origin.substr(scheme_end + 3);
  return authority == request.host ||
         hosts_of_cluster(options, request).contains(cluster::host_without_port(authority));
}

std::string content_type_of(const std::string& file) {
  if (file.ends_with(".js")) return "text/javascript";
  if (file.ends_with(".css")) return "text/css";
  if (file.ends_with(".svg")) return "image/svg+xml";
  return "text/html";
}

web_answer answer_with_file(const monitor_options& options, const web_request& request) {
  const auto name = request.path == "/" ? "/index.html" : request.path;
  const auto found = std::ranges::find(page_files(), name, &page_file::name);
  if (found == page_files().end()) return {404, "expected /, /livez, /readyz or /metrics\n"};
  std::string policy =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none'; "
      "form-action 'none'; frame-ancestors 'none'; require-trusted-types-for 'script'; connect-src 'self'";
  for (const auto& host : hosts_of_cluster(options, request)) policy += " http://" + host + ":*";
  return {200,
          std::string{found->contents},
          content_type_of(name) + "; charset=utf-8",
          {{"Content-Security-Policy", policy}}};
}

web_answer json_answer(unsigned status, const json& response) {
  return {status, cluster::compact(response), "application/json"};
}

json ask_status_collector(const monitor_options& options, json body) {
  json response;
  caf::scoped_actor self{options.lookout->home_system()};
  self->request(options.lookout, collector_request_timeout, json_parcel{std::move(body)})
      .receive([&](json_parcel& parcel) { response = std::move(parcel.what); },
               [&](const caf::error& error) { response = failure(error_sentence(error)); });
  return response;
}

/// The port has no TLS, so by default tokens are accepted only over loopback.
bool accepts_tokens_from(const monitor_options& options, const web_request& request) {
  return options.is_insecure || is_loopback(request.peer);
}

/// Returns the user of the request's token, or nothing if the request has no acceptable token.
std::optional<std::string> authenticated_user(const monitor_options& options, const web_request& request) {
  constexpr std::string_view bearer = "Bearer ";
  if (!accepts_tokens_from(options, request) || !request.authorization.starts_with(bearer))
    return std::nullopt;
  return holder_of_page_token(options.data, request.authorization.substr(bearer.size()));
}

web_answer reject_page_token(const monitor_options& options, const web_request& request) {
  if (!accepts_tokens_from(options, request))
    return json_answer(403,
                       failure("tokens are accepted only from the node's own machine; use an SSH tunnel"));
  complain("page " + request.peer, "page: refused " + request.peer + ": invalid token");
  return json_answer(401,
                     failure(cluster::in_own_words("the token is not valid on this node, or has expired; "
                                                   "`bulwark page --operate` prints a new one")));
}

/// A caller whose token has expired still gets the fields that need no token.
web_answer answer_query(const monitor_options& options, const web_request& request, json body) {
  const auto* query = find_application_query(body);
  if (!query) return json_answer(400, failure(R"(expected the name of a query in "query", such as "jobs")"));
  const bool is_operator = authenticated_user(options, request).has_value();
  if (query->needs_token && !is_operator) return reject_page_token(options, request);
  body["do"] = "query";
  body["is_operator"] = is_operator;
  const auto response = ask_status_collector(options, std::move(body));
  return json_answer(response.value("ok", false) ? 200 : 409, response);
}

web_answer answer_change(const monitor_options& options, const web_request& request, const json& body) {
  const auto user = authenticated_user(options, request);
  if (!user) return reject_page_token(options, request);
  json operation{{"do", ""}};
  for (const auto* name : {"do", "node", "actor", "job", "workflow", "schedule"})
    if (const auto text = cluster::field<std::string>(body, name)) operation[name] = *text;
  spdlog::info("page: {} at {} asks for {}", one_line(*user), request.peer,
               one_line(cluster::compact(operation).substr(0, 600)));
  operation["caller"] = *user;
  const auto response = ask_status_collector(options, operation);
  return json_answer(response.value("ok", false) ? 200 : 409, response);
}

web_answer answer_call(const monitor_options& options, const web_request& request) {
  if (request.method == "OPTIONS")
    return {200, {}, "text/plain", {{"Access-Control-Allow-Headers", "authorization"}}};
  auto body = read_shallow(request.body);
  if (!body.is_object()) return json_answer(400, failure("expected a JSON object"));
  if (request.path == "/change") return answer_change(options, request, body);
  if (request.path == "/query") return answer_query(options, request, std::move(body));
  body["do"] = "look";
  auto response = ask_status_collector(options, std::move(body));
  response["takes_tokens"] = accepts_tokens_from(options, request);
  return json_answer(response.value("ok", false) ? 200 : 503, response);
}

/// Guards against DNS rebinding: any site can point its name at this machine, and then read the responses
/// that a browser gets from this port.
bool is_allowed_host(const monitor_options& options, const web_request& request) {
  if (request.host.empty() || cluster::is_listed_host(request.host, options.allowed_hosts)) return true;
  if (is_loopback(options.at.host)) return is_loopback(cluster::host_without_port(request.host));
  const auto is_named = [&](const std::string& host) { return cluster::is_listed_host(request.host, host); };
  return request.has_via || !cluster::may_be_dns_rebinding(request.host, request.own_port) ||
         std::ranges::any_of(hosts_of_cluster(options, request), is_named);
}

web_answer route_for_page(const monitor_options& options, const web_request& request) {
  if (!is_allowed_host(options, request))
    return {403,
            "this host name is not allowed; use the node's IP address, or list the name in "
            "--monitor-allowed-hosts\n"};
  if (request.method == "GET" || request.method == "HEAD") return answer_with_file(options, request);
  if ((request.method != "POST" && request.method != "OPTIONS") ||
      (request.path != "/look" && request.path != "/query" && request.path != "/change"))
    return {400, "expected GET, or POST for /look, /query or /change\n"};
  if (!has_allowed_origin(options, request))
    return {403, "this origin is not allowed; open the dashboard on a node of this cluster\n"};
  auto answer = answer_call(options, request);
  if (!request.origin.empty()) answer.headers.emplace_back("Access-Control-Allow-Origin", request.origin);
  return answer;
}

}  // namespace

web_answer answer_for_page(const monitor_options& options, const web_request& request) {
  auto answer = route_for_page(options, request);
  answer.headers.emplace_back("Cache-Control", "no-store");
  answer.headers.emplace_back("X-Content-Type-Options", "nosniff");
  return answer;
}

}  // namespace bulwark::node
