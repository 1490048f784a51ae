// SPDX-License-Identifier: BSD-3-Clause

#include <algorithm>
#include <map>

#include "admin/json_fields.hpp"
#include "admin_requests.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "node/group_json.hpp"

namespace bulwark::node {

namespace {

using enrolment::right;
using nlohmann::json;

constexpr std::chrono::milliseconds stranger_limit{3000};

/// What each request takes. Others are not understood: `save_state` would write wherever it is told to.
right right_for(const std::string& verb) {
  static const std::map<std::string, right> all{{"status", right::read},
                                                {"members", right::read},
                                                {"tree", right::read},
                                                {"events", right::read},
                                                {"logs", right::read},
                                                {"hash", right::read},
                                                {"nodes", right::read},
                                                {"client_tls", right::read},
                                                {"set_client_tls", right::operate},
                                                {"application_metrics", right::read},
                                                {"ask", right::operate},
                                                {"kill", right::operate},
                                                {"move_leader", right::operate},
                                                {"change_group", right::operate},
                                                {"remove_member", right::operate},
                                                {"drop_state", right::operate},
                                                {"drain", right::operate},
                                                {"restart", right::operate},
                                                {"invite", right::operate},
                                                {"revoke", right::operate},
                                                {"retire", right::operate},
                                                {"voters", right::operate},
                                                {"keep_state", right::operate},
                                                {"read_state", right::operate},
                                                {"write_state", right::operate},
                                                {"take_state", right::operate},
                                                {"page_token", right::operate},
                                                {"revoke_page_tokens", right::operate},
                                                {"greet", right::node}};
  return all.contains(verb) ? all.at(verb) : right::none;
}

struct caller {
  right may = right::none;
  std::string name{};
  std::uint32_t vouched_as = 0;  ///< the node that the authority takes it for, also if the register does not
};

caller caller_of(const enrollment_context& parts, const cluster::tls_connection& line, const json& envelope) {
  const auto file = parts.own->file();
  const auto& known = file->known;
  const auto peer = line.peer();
  caller found;
  for (const auto& name : peer.names)
    if (line.is_vouched_for())
      found.vouched_as = std::max(found.vouched_as, node_named(name, parts.facts->cluster));
  auto node = known.node_with(peer.key);
  if (node == 0 && cluster::objection_to(known, found.vouched_as, peer.key).empty()) node = found.vouched_as;
  // A node says for whom it passes a request on; a command on its machine, which user runs it.
  if (node != 0)
    return {right::node, envelope.value("for", envelope.value("by", "") + '@' + cluster::name_of_node(node))};
  for (const auto& [name, one] : known.persons)
    if (one.key == peer.key) return {one.may, name};
  const auto* terms = known.invitation_for(fingerprint_of(envelope.value("token", "")), unix_ms());
  return terms && terms->may != right::node ? caller{terms->may, terms->name} : found;
}

json turn_away(const cluster::tls_connection& line, const std::string& what) {
  complain("admin " + line.peer_host() + what, "admin: refused " + line.peer_host() + ": " + what);
  return failure(not_let_in);
}

json unreached(bool is_absent, const std::string& why) {
  auto told = failure(why);
  told["unreached"] = is_absent ? "absent" : "silent";
  return told;
}

json pass_on(const enrollment_context& parts, std::uint32_t node, json envelope, const caller& who,
             std::chrono::milliseconds limit) {
  const auto file = parts.own->file();
  if (!file->known.nodes.contains(node)) return unreached(true, "the cluster has no such node");
  envelope["for"] = who.name;
  envelope.erase("token");
  bool is_absent = true;
  try {
    auto line = cluster::dial_node(cluster::admin_address_of(file->known.nodes.at(node).at), *file,
                                   parts.own->options().data, node,
                                   std::min(limit + std::chrono::milliseconds{500}, stranger_limit));
    is_absent = false;
    line.send(cluster::compact(envelope), limit);
    return cluster::parse_object(line.receive(limit + std::chrono::milliseconds{500}));
  } catch (const std::runtime_error& problem) {
    return unreached(is_absent, "its port for administration: " + std::string{problem.what()});
  }
}

/// Without tokens and users' texts. Of a state that travels, the beginning or the end.
void log_change(const caller& who, const json& what) {
  if (what.contains("offset")) return;
  std::string words;
  for (const auto* name :
       {"node", "to", "by", "change", "actor", "service", "person", "may", "count", "uses", "force"})
    if (what.contains(name))
      words += std::string{" "} + name + '=' + cluster::compact(what.at(name)).substr(0, 200);
  spdlog::info("admin: {} asks for {}{}", who.name, what.value("do", ""), words);
}

json answer_envelope(const enrollment_context& parts, const cluster::tls_connection& line,
                     const json& envelope) {
  auto what = envelope.value("ask", json::object());
  const auto verb = what.value("do", "");
  if (verb == "join" || verb == "login") {
    const auto told = admit(parts, what, envelope.value("token", ""), line.peer().key);
    return told.is_null() ? turn_away(line, "a token that is not valid") : told;
  }
  auto who = caller_of(parts, line, envelope);
  if (who.may == right::none && catch_up(parts)) {
    who = caller_of(parts, line, envelope);
  } else if (who.may == right::none && verb == "greet") {
    // Who greets takes a refusal for the word of the group.
    if (who.vouched_as <= parts.own->file()->known.highest) return without_quorum();
    who.may = right::node;  // all whom this node knows may have been replaced while it was off
  }
  if (who.may == right::none) {
    const bool is_retired = who.vouched_as != 0 && parts.own->file()->known.is_retired(who.vouched_as);
    return turn_away(line, is_retired ? cluster::name_of_node(who.vouched_as) + ", which was retired"
                                      : "a token or certificate that is not known");
  }
  const auto needed = right_for(verb);
  if (needed == right::none) return failure("this request is not understood here");
  if (needed > who.may)
    return failure(who.name + " may only " + (who.may == right::read ? "read" : "operate"));
  const std::chrono::milliseconds limit{
      std::clamp<std::int64_t>(envelope.value("wait_ms", 15'000), 1, 7'200'000)};
  if (const auto node = envelope.value("node", ""); !node.empty() && node != parts.facts->id)
    return pass_on(parts, cluster::number_of(node), envelope, who, limit);
  if (verb == "page_token") what["person"] = who.name;
  if (needed == right::operate) log_change(who, what);
  const auto told = answer_admin(parts, what);
  return told.is_null() ? ask_self(parts, what, limit) : told;
}

}  // namespace

json ask_self(const enrollment_context& parts, const json& request, std::chrono::milliseconds limit) {
  const auto answer = cluster::ask({parts.own->options().data, cluster::compact(request)}, limit);
  return answer.ok() ? cluster::parse_object(answer.line)
                     : unreached(answer.how == cluster::control_answer::outcome::absent, answer.error);
}

void serve_admin(const enrollment_context& parts, cluster::unique_fd socket) try {
  auto line = cluster::tls_connection::accept(std::move(socket), parts.own->options().tls, stranger_limit);
  const bool is_known = caller_of(parts, line, json::object()).may != right::none;
  auto envelope = read_shallow(line.receive(is_known ? 20 * stranger_limit : 2 * stranger_limit));
  if (!envelope.is_object()) envelope = json::object();
  json told;
  try {
    told = answer_envelope(parts, line, envelope);
  } catch (const json::exception&) {
    told = failure("a field of the request is missing, or of another type");
  } catch (const std::exception& problem) {
    told = failure(problem.what());
  }
  line.send(cluster::compact(told), 20 * stranger_limit);
} catch (const std::exception& problem) {
  spdlog::debug("admin: a connection came to nothing: {}", problem.what());
}

}  // namespace bulwark::node
