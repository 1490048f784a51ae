// SPDX-License-Identifier: BSD-3-Clause
#include "admin_requests.hpp"

#include <algorithm>
#include <atomic>
#include <cstdlib>
#include <set>
#include <thread>

#include "admin/saved_state_files.hpp"
#include "admin/state_transfer.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "enrol.hpp"
#include "node/architecture.hpp"
#include "node/group_json.hpp"
#include "node/logging.hpp"
#include "os/whole_file.hpp"
#include "src/store_upgrade.hpp"

namespace bulwark::node {

namespace {

using enrolment::command;
using enrolment::refusal;
using enrolment::right;
using nlohmann::json;

constexpr std::int64_t clocks_apart_max_s = 1800;
constexpr std::size_t outgoing_states_max = 3;

json answer_to(const enrollment_context& parts, const std::optional<enrolment::verdict>& made) {
  if (!made) return without_quorum();
  const auto node = cluster::name_of_node(made->node);
  switch (made->why) {
    case refusal::none: return {{"ok", true}};
    case refusal::not_founded: return failure("the cluster cannot grow yet: " + connection_error_for_founding(parts));
    case refusal::no_such_token: return nullptr;
    case refusal::address_taken:
      return failure("that is the address of " + node +
                     ": give another with --address, or get a token from \"invite --replaces " + node + '"');
    case refusal::full: return failure("a cluster has at most 32 nodes, 128 persons and 64 open invitations");
    case refusal::unknown: return failure("the cluster knows no such node or person");
    case refusal::unsafe:
      return failure(
          "then only one node would vote, and its disk be the only safe copy: let another join first, or add "
          "--force");
    case refusal::last_node: return failure("it is the last node of the cluster");
    case refusal::malformed: break;
  }
  return failure("the request makes no sense");
}

/// A cluster that has just begun takes a moment to found its register.
std::optional<enrolment::verdict> submit_to_registry(const enrollment_context& parts, const command& what) {
  for (int left = 20;; --left, std::this_thread::sleep_for(std::chrono::milliseconds{100})) {
    const auto made = parts.own->tell(parts.branches->replica(), {{"command", what}});
    if (!made || made->why != refusal::not_founded || left == 0) return made;
  }
}

std::filesystem::path key_of_authority(const enrollment_context& parts) {
  return parts.own->options().tls.authority.parent_path() / "ca.key";
}

/// Why a node cannot be at that address.
std::string objection_to_newcomer(const enrollment_context& parts, const json& what,
                                  const enrolment::contact& at) {
  if (const auto own = processor_architecture(); what.value("architecture", own) != own)
    return "the cluster runs on " + own +
           ", and this machine has another processor architecture, whose results would differ";
  const auto apart = what.at("now_ms").get<std::int64_t>() / 1000 - unix_ms() / 1000;
  if (std::abs(apart) > clocks_apart_max_s)
    return "this machine's clock is " + std::to_string(std::abs(apart) / 60) + " min " +
           (apart < 0 ? "behind " : "ahead of ") + parts.facts->id + "'s: set it first";
  const auto address = cluster::parse_address(at.address);
  if (address.port > 65535 - cluster::monitor_above || at.zone.size() > 64)
    return "the address or the zone is out of range";
  if (is_loopback(address.host) && !is_loopback(parts.own->options().address.host))
    return "other machines cannot reach " + at.address + ": give --address as they see it";
  if (!std::filesystem::exists(key_of_authority(parts)))
    return parts.facts->id + " has no ca.key beside its ca.crt, and so can let no node in";
  // Releases that do not name their architecture would replay the log under older rules.
  if (const auto group = parts.branches->board()->latest();
      group && !what.contains("architecture") && member_without(third_rules_role, *group).empty())
    return "this machine runs an older release than all nodes of the cluster: upgrade it first";
  const auto obstacle = cluster::obstacle_to(address, std::chrono::seconds{3});
  return obstacle.empty() ? ""
                          : parts.facts->id + " cannot reach " + at.address + " (" + obstacle +
                                "): open the port, or give --address as others see it";
}

json invite(const enrollment_context& parts, const json& what) {
  const auto& options = parts.own->options();
  const std::string name = what.at("person");
  const auto is_plain = [](char one) { return one > ' ' || one < 0; };
  if (name.size() > 64 || !std::ranges::all_of(name, is_plain))
    return failure("expected a name of up to 64 bytes without spaces");
  if (name.empty() && !std::filesystem::exists(key_of_authority(parts)))
    return failure("the key of the authority is needed to let nodes in; expected it at " +
                   key_of_authority(parts).string());
  const auto now_ms = unix_ms();
  const enrolment::invitation terms{now_ms + std::int64_t{what.at("seconds").get<std::uint32_t>()} * 1000,
                                    what.at("uses"),
                                    name.empty()                  ? right::node
                                    : what.at("may") == "operate" ? right::operate
                                                                  : right::read,
                                    name, what.at("replaces")};
  auto told =
      answer_to(parts, submit_to_registry(parts, {.what = command::kind::invite,
                                                  .token = what.at("token").get<std::string>().substr(0, 32),
                                                  .terms = terms,
                                                  .now_ms = now_ms}));
  told["authority"] = read_holder(options.tls.authority).key;
  told["door"] = parts.facts->admin;
  return told;
}

/// A node that has just joined counts in a moment.
json retire(const enrollment_context& parts, const command& what) {
  const auto is_joining = [](const auto& one) { return one.second.is == enrolment::standing::joining; };
  for (int left = 20; left > 0 && std::ranges::any_of(parts.own->applied().nodes, is_joining); --left)
    std::this_thread::sleep_for(std::chrono::milliseconds{50});
  return answer_to(parts, submit_to_registry(parts, what));
}

json end_or_restart(const enrollment_context& parts, bool restarts) {
  if (restarts && !parts.own->options().is_supervised)
    return failure("nothing would start " + parts.facts->id +
                   " again; if something does, start it with --supervised");
  parts.end(restarts);
  return {{"ok", true}, {"incarnation", parts.facts->incarnation}};
}

/// Each that is asked for has a file of its own. Of those that nobody has fetched whole, the oldest go.
json keep_state(const enrollment_context& parts, const std::filesystem::path& folder) {
  std::filesystem::create_directories(folder);
  std::set<std::filesystem::path> left{std::filesystem::directory_iterator{folder}, {}};
  for (; left.size() >= outgoing_states_max; left.erase(left.begin())) std::filesystem::remove(*left.begin());
  static std::atomic<std::int64_t> begun{0};
  const auto name = unix_ms() * 1000 + ++begun % 1000;
  auto told = ask_self(parts, {{"do", "save_state"}, {"file", (folder / std::to_string(name)).string()}},
                       std::chrono::hours{1});
  told["kept"] = name;
  return told;
}

json read_state(const std::filesystem::path& folder, const json& what) {
  const auto file = folder / std::to_string(what.at("kept").get<std::int64_t>());
  if (!std::filesystem::exists(file))
    return failure("later saves have pushed this one out: a node keeps " +
                   std::to_string(outgoing_states_max) + " at a time");
  const auto piece = cluster::read_piece(file, what.at("offset"));
  if (piece.empty()) std::filesystem::remove(file);
  return {{"ok", true}, {"piece", piece}};
}

json on_state(const enrollment_context& parts, const std::string& verb, const json& what) {
  const auto& options = parts.own->options();
  const auto outgoing = std::filesystem::absolute(options.data / "outgoing");
  if (verb == "keep_state") return keep_state(parts, outgoing);
  if (verb == "read_state") return read_state(outgoing, what);
  const auto file = parts.own->file();
  if (file->known.highest != 1 || file->first_voters.empty())
    return failure(
        "only a new cluster takes a saved state: one that `create` has founded, and that no node has joined "
        "yet");
  const auto draft = incoming_state_in(options.data).string() + ".part";
  if (verb == "write_state")
    return {{"ok", true}, {"offset", cluster::write_piece(draft, what.at("offset"), what.at("piece"))}};
  cluster::verify_saved(draft);
  cluster::rename_durably(draft, incoming_state_in(options.data));
  parts.end(true);  // The state is taken at the start, which discards every write until then.
  return {{"ok", true}, {"is_supervised", options.is_supervised}, {"incarnation", parts.facts->incarnation}};
}

json set_client_tls(const enrollment_context& parts, bool is_on, const std::string& hosts) {
  const auto is_plain = [](unsigned char letter) {
    return std::isalnum(letter) != 0 ||
           std::string_view{",.-_:*"}.find(static_cast<char>(letter)) != std::string_view::npos;
  };
  if (hosts.size() > 4096 || !std::ranges::all_of(hosts, is_plain))
    return failure("expected DNS names or IP addresses, with commas, in up to 4096 bytes");
  if (is_on && !std::filesystem::exists(key_of_authority(parts)))
    return failure("the key of the CA is needed to issue certificates; expected it at " +
                   key_of_authority(parts).string());
  const auto group = parts.branches->board()->latest();
  if (!group) return without_quorum();
  if (const auto obstacle = member_without(third_rules_role, *group); !obstacle.empty())
    return failure("this takes an upgrade of all nodes: " + obstacle);
  return answer_to(
      parts, submit_to_registry(
                 parts, {.what = command::kind::set_client_tls, .number = is_on ? 1U : 0U, .key = hosts}));
}

json describe_client_tls(const enrollment_context& parts) {
  const auto& options = parts.own->options();
  const auto file = parts.own->file();
  const auto listener = parts.clients.listener();
  return {{"ok", true},
          {"cluster", file->cluster},
          {"enabled", file->known.has_client_tls},
          {"names", file->known.client_hosts},
          {"ca", cluster::read_whole(options.tls.authority).value()},
          {"host", is_wildcard(listener.host) ? options.address.host : listener.host},
          {"port", parts.clients.port()},
          {"serves_tls", !listener.certificate.empty()},
          {"has_own_certificate", !options.resp_certificate.empty()}};
}

}  // namespace

json without_quorum() {
  auto told = failure("too few voters answer: nobody can come or go until they are back");
  told["no_quorum"] = true;
  return told;
}

bool catch_up(const enrollment_context& parts) {
  return parts.own->tell(parts.branches->replica(), json::object()).has_value();
}

json admit(const enrollment_context& parts, const json& what, const std::string& secret,
           const std::string& key) {
  if (!catch_up(parts)) return without_quorum();
  command wanted{
      .what = command::kind::admit, .token = fingerprint_of(secret), .key = key, .now_ms = unix_ms()};
  const bool is_node = what.at("do") == "join";
  auto known = parts.own->file()->known;
  const auto person = [&] {
    return std::ranges::find(known.persons, key, [](const auto& one) { return one.second.key; });
  };
  const auto* terms = known.invitation_for(wanted.token, wanted.now_ms);
  const bool is_known = is_node ? known.node_with(key) != 0 : person() != known.persons.end();
  if (key.empty() || (!is_known && (!terms || is_node != (terms->may == right::node)))) return nullptr;
  if (is_node) {
    wanted.at = {0, what.at("address"), what.at("zone")};
    if (std::filesystem::exists(incoming_state_in(parts.own->options().data)))
      return failure("the cluster is about to take a saved state");
    if (const auto problem = objection_to_newcomer(parts, what, wanted.at); !problem.empty())
      return failure(problem);
  }
  const auto made = submit_to_registry(parts, wanted);
  auto told = answer_to(parts, made);
  if (!made || made->why != refusal::none) return told;
  known = parts.own->file()->known;
  told.update({{"cluster", parts.facts->cluster},
               {"known", known},
               {"authority", cluster::read_whole(parts.own->options().tls.authority).value()}});
  if (is_node) {
    told.update({{"id", made->node},
                 {"voters", ask_self(parts, {{"do", "status"}}).at("voters")},
                 {"authority_key", cluster::read_whole(key_of_authority(parts)).value()}});
    spdlog::info("admin: n{} joins as {}", made->node, wanted.at.address);
  } else if (person() != known.persons.end()) {
    told.update(
        {{"person", person()->first}, {"may", person()->second.may == right::read ? "read" : "operate"}});
    spdlog::info("admin: {} logs in", person()->first);
  }
  return told;
}

json answer_admin(const enrollment_context& parts, const json& what) {
  const std::string verb = what.at("do");
  if (verb == "greet") parts.own->hear(what.at("known").get<enrolment::node_registry>());
  if (verb == "greet" || verb == "nodes")
    return {{"ok", true}, {"cluster", parts.facts->cluster}, {"known", parts.own->file()->known}};
  if (verb == "logs") {
    const bool goes_on = what.value("incarnation", parts.facts->incarnation) == parts.facts->incarnation;
    const auto [last, lines] =
        recent_lines(goes_on ? what.value("after", std::uint64_t{0}) : 0, what.value("newest", SIZE_MAX));
    return {{"ok", true}, {"incarnation", parts.facts->incarnation}, {"last", last}, {"lines", lines}};
  }
  if (verb == "client_tls") return describe_client_tls(parts);
  if (verb == "set_client_tls") return set_client_tls(parts, what.at("enabled"), what.at("names"));
  if (verb == "invite") return invite(parts, what);
  if (verb == "revoke")
    return answer_to(parts, submit_to_registry(parts, {.what = command::kind::revoke,
                                                       .terms = {.name = what.at("person")}}));
  if (verb == "retire")
    return retire(parts,
                  {.what = command::kind::leave, .number = what.at("node"), .is_forced = what.at("force")});
  if (verb == "voters") {
    if (what.at("count") != 0 && parts.own->options().accept_quorum != 0)
      return failure("a cluster with an accept quorum of its own does not choose its voters");
    return answer_to(
        parts, submit_to_registry(parts, {.what = command::kind::set_voters, .number = what.at("count")}));
  }
  if (verb == "drain" || verb == "restart") return end_or_restart(parts, verb == "restart");
  return verb.ends_with("_state") && verb != "drop_state" ? on_state(parts, verb, what) : json{};
}

}  // namespace bulwark::node
