// SPDX-License-Identifier: BSD-3-Clause
#include "page_routes.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <set>

#include "admin/json_fields.hpp"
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

constexpr std::chrono::seconds lookout_limit{30};  ///< its own limits are shorter

/// The page may ask these, and be asked for from there: so it goes on when its own node is gone.
std::set<std::string> hosts_of_cluster(const monitor_options& options, const web_request& asked) {
  std::set<std::string> all{options.host, options.at.host};
  const auto known = options.peers->latest();
  for (const auto& [number, at] : known->addresses) all.insert(at.host);
  std::erase_if(all, [](const std::string& one) {
    // A policy cannot name an IPv6 address.
    return is_loopback(one) || is_wildcard(one) || !std::ranges::all_of(one, [](unsigned char letter) {
             return std::isalnum(letter) != 0 || letter == '.' || letter == '-';
           });
  });
  if (is_loopback(cluster::host_without_port(asked.host))) all.insert({"127.0.0.1", "localhost"});
  return all;
}

bool is_from_a_page(const monitor_options& options, const web_request& asked) {
  const auto scheme_end = asked.origin.find("://");
  if (scheme_end == std::string::npos) return asked.origin.empty();
  const auto authority = asked.origin.substr(scheme_end + 3);
  return authority == asked.host ||
         hosts_of_cluster(options, asked).contains(cluster::host_without_port(authority));
}

web_answer answer_with_file(const monitor_options& options, const web_request& asked) {
  const auto name = asked.path == "/" ? "/index.html" : asked.path;
  const auto found = std::ranges::find(page_files(), name, &page_file::name);
  if (found == page_files().end()) return {"404 Not Found", "expected /, /livez, /readyz or /metrics\n"};
  const std::string type = name.ends_with(".js")    ? "text/javascript"
                           : name.ends_with(".css") ? "text/css"
                           : name.ends_with(".svg") ? "image/svg+xml"
                                                    : "text/html";
  std::string policy =
      "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; base-uri 'none'; form-action "
      "'none'; "
      "frame-ancestors 'none'; require-trusted-types-for 'script'; connect-src 'self'";
  for (const auto& host : hosts_of_cluster(options, asked)) policy += " http://" + host + ":*";
  return {"200 OK",
          std::string{found->contents},
          type + "; charset=utf-8",
          {{"Content-Security-Policy", policy}}};
}

web_answer with_json(std::string status, const json& told) {
  return {std::move(status), cluster::compact(told), "application/json"};
}

json ask_lookout(const monitor_options& options, json what) {
  json told;
  caf::scoped_actor self{options.lookout->home_system()};
  self->request(options.lookout, lookout_limit, json_parcel{std::move(what)})
      .receive([&](json_parcel& got) { told = std::move(got.what); },
               [&](const caf::error& why) { told = failure(error_sentence(why)); });
  return told;
}

/// The port has no TLS.
bool takes_tokens_of(const monitor_options& options, const web_request& asked) {
  return options.is_insecure || is_loopback(asked.peer);
}

web_answer answer_change(const monitor_options& options, const web_request& asked, const json& what) {
  if (!takes_tokens_of(options, asked))
    return with_json("403 Forbidden",
                     failure("a token is taken from this machine only, as through an SSH tunnel"));
  constexpr std::string_view bearer = "Bearer ";
  const auto person = asked.authorization.starts_with(bearer)
                          ? holder_of_page_token(options.data, asked.authorization.substr(bearer.size()))
                          : std::nullopt;
  if (!person) {
    complain("page " + asked.peer, "page: refused " + asked.peer + ": a token that is not valid");
    return with_json(
        "401 Unauthorized",
        failure(cluster::in_own_words(
            "the token is not valid here, or not any more; `bulwark page --operate` prints a new one")));
  }
  json order{{"do", ""}};
  for (const auto* name : {"do", "node", "actor", "job"})
    if (const auto text = cluster::field<std::string>(what, name)) order[name] = *text;
  spdlog::info("page: {} at {} asks for {}", one_line(*person), asked.peer,
               one_line(cluster::compact(order).substr(0, 600)));
  const auto told = ask_lookout(options, order);
  return with_json(told.value("ok", false) ? "200 OK" : "409 Conflict", told);
}

web_answer answer_call(const monitor_options& options, const web_request& asked) {
  if (asked.method == "OPTIONS")
    return {"200 OK", {}, "text/plain", {{"Access-Control-Allow-Headers", "authorization"}}};
  auto what = read_shallow(asked.body);
  if (!what.is_object()) return with_json("400 Bad Request", failure("expected a JSON object"));
  if (asked.path == "/change") return answer_change(options, asked, what);
  what["do"] = "look";
  auto told = ask_lookout(options, std::move(what));
  told["takes_tokens"] = takes_tokens_of(options, asked);
  return with_json(told.value("ok", false) ? "200 OK" : "503 Service Unavailable", told);
}

/// Any site can have its name stand for this machine, and then read what a browser gets from here.
bool is_allowed_host(const monitor_options& options, const web_request& asked) {
  if (asked.host.empty() || cluster::is_listed_host(asked.host, options.allowed_hosts)) return true;
  if (is_loopback(options.at.host)) return is_loopback(cluster::host_without_port(asked.host));
  const auto is_named = [&](const std::string& host) { return cluster::is_listed_host(asked.host, host); };
  return asked.has_via || !cluster::may_be_dns_rebinding(asked.host, asked.own_port) ||
         std::ranges::any_of(hosts_of_cluster(options, asked), is_named);
}

web_answer route_for_page(const monitor_options& options, const web_request& asked) {
  if (!is_allowed_host(options, asked))
    return {"403 Forbidden",
            "this host name is not allowed; use the node's IP address, or list the name in "
            "--monitor-allowed-hosts\n"};
  if (asked.method == "GET" || asked.method == "HEAD") return answer_with_file(options, asked);
  if ((asked.method != "POST" && asked.method != "OPTIONS") ||
      (asked.path != "/look" && asked.path != "/change"))
    return {"400 Bad Request", "expected GET, or POST for /look or /change\n"};
  if (!is_from_a_page(options, asked))
    return {"403 Forbidden", "expected a page of this cluster as the origin\n"};
  auto answer = answer_call(options, asked);
  if (!asked.origin.empty()) answer.headers.emplace_back("Access-Control-Allow-Origin", asked.origin);
  return answer;
}

}  // namespace

web_answer answer_for_page(const monitor_options& options, const web_request& asked) {
  auto answer = route_for_page(options, asked);
  answer.headers.emplace_back("Cache-Control", "no-store");
  answer.headers.emplace_back("X-Content-Type-Options", "nosniff");
  return answer;
}

}  // namespace bulwark::node
