// SPDX-License-Identifier: BSD-3-Clause
#include <unistd.h>

#include <array>
#include <iostream>
#include <thread>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/cluster_view.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/member_plan.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/cluster/table.hpp"
#include "os/whole_file.hpp"

namespace bulwark::cluster {

namespace {

exit_code say_done(const common_options& common, nlohmann::ordered_json facts, const std::string& words) {
  facts["ok"] = true;
  std::cout << (common.json ? compact(facts) : words) << std::endl;
  return exit_code::ok;
}

std::uint32_t require_number(const std::string& name) {
  const auto number = number_of(name);
  if (number == 0 || name != name_of_node(number))
    throw failure(exit_code::usage, "\"" + name + "\" is no node; expected one like n2");
  return number;
}

std::string who_votes(const voting_view& group) {
  std::string text;
  for (const auto& one : group.voters) text += (text.empty() ? "" : ", ") + one;
  return text + (group.voters.size() == 1 ? " votes" : " vote");
}

}  // namespace

exit_code run_invite(const common_options& common, const invite_options& wanted) {
  const auto contact = require_contact(common);
  if (!wanted.revoke.empty()) {
    contact->require({}, {{"do", "revoke"}, {"person", wanted.revoke}});
    return say_done(common, {{"revoked", wanted.revoke}}, wanted.revoke + " is let in no more");
  }
  const auto secret = draw_secret();
  const auto told =
      contact->require({}, {{"do", "invite"},
                            {"token", fingerprint_of(secret)},
                            {"person", wanted.person},
                            {"may", wanted.may_operate ? "operate" : "read"},
                            {"uses", wanted.uses},
                            {"seconds", wanted.seconds},
                            {"replaces", wanted.replaces.empty() ? 0 : require_number(wanted.replaces)}});
  const auto token = join_token{told.at("authority"), secret}.text();
  const std::string door = told.at("door");
  const auto command = program_name() + (wanted.person.empty() ? " join " : " login ") +
                       (door.starts_with('[') ? '\'' + door + '\'' : door) + ' ' + token;
  if (!common.json && ::isatty(STDOUT_FILENO) == 1)
    std::cerr << "On " << (wanted.uses == 1 ? "one machine" : std::to_string(wanted.uses) + " machines")
              << ", within " << spoken_time(wanted.seconds) << ":\n";
  return say_done(common, {{"address", door}, {"token", token}, {"command", command}}, command);
}

exit_code run_login(const common_options& common, const std::string& door, const std::string& token) try {
  if (!common.directory.empty() || !common.context.empty() || !common.at.empty() ||
      !common.token_file.empty())
    throw failure(exit_code::usage,
                  "`login` takes none of --dir, --context, --at and --token-file; the context is named after "
                  "the cluster");
  const auto shown = token == "-" ? join_token::read(token) : join_token::parse(token);
  const auto address = parse_address(door);
  // The same key if it is repeated, as the token may be used up by then.
  const auto draft = contexts_directory() / ('.' + fingerprint_of(shown.secret));
  std::filesystem::create_directories(draft);
  node_file own{.certificate = "own.crt", .key = "own.key", .authority = "ca.crt", .doors = {door}};
  make_own_key(draft / own.certificate, draft / own.key);
  nlohmann::json told;
  try {
    auto line = tls_connection::dial(address, {draft / own.certificate, draft / own.key, {}}, shown.authority,
                                     std::chrono::seconds{5});
    line.send(compact({{"ask", {{"do", "login"}}}, {"token", shown.secret}}), std::chrono::seconds{5});
    told = parse_object(line.receive(std::chrono::seconds{15}));
  } catch (const std::runtime_error& problem) {
    throw failure(exit_code::unreachable, door + ": " + problem.what());
  }
  if (!field<bool>(told, "ok").value_or(false)) {
    if (!told.contains("no_quorum")) std::filesystem::remove_all(draft);
    throw failure(told.contains("no_quorum") ? exit_code::no_quorum : exit_code::unhealthy, refusal_in(told));
  }
  own.cluster = told.at("cluster");
  own.known = told.at("known").get<enrolment::node_registry>();
  write_whole(draft / own.authority, told.at("authority").get<std::string>());
  save_node_file(draft, own);
  auto name = own.cluster;
  std::ranges::replace_if(
      name, [](char one) { return one == '/' || one == '.'; }, '_');
  std::filesystem::remove_all(contexts_directory() / name);
  rename_durably(draft, contexts_directory() / name);
  return say_done(common, {{"context", name}, {"person", told.at("person")}, {"may", told.at("may")}},
                  told.value("person", "") + " may " + told.value("may", "") + ' ' + own.cluster +
                      "; its context is " + name);
} catch (const std::invalid_argument& problem) {
  throw failure(exit_code::usage, problem.what());
}

exit_code run_retire(const common_options& common, const std::string& node, bool forced,
                     std::chrono::seconds patience) {
  const auto number = require_number(node);
  const auto contact = require_contact(common);
  auto known = contact->refresh();
  // A command that speaks by the certificate of that node would not be let in to the end.
  const bool is_self = contact->node() == number;
  contact->require({}, {{"do", "retire"}, {"node", number}, {"force", forced}});
  for (const auto until = std::chrono::steady_clock::now() + patience; !known.is_retired(number);) {
    if (std::chrono::steady_clock::now() >= until)
      throw failure(exit_code::unhealthy, node + " is not gone yet; the cluster goes on with that by itself",
                    "a node that is up must be able to vote in its place: see `bulwark voters`");
    std::this_thread::sleep_for(std::chrono::milliseconds{100});
    try {
      known = contact->refresh();
    } catch (const failure& problem) {
      if (is_self && problem.code() != exit_code::unreachable) break;
    }
  }
  if (is_self) return say_done(common, {{"node", node}, {"done", "retired"}}, node + " is retired");
  const auto group = voting_in(observe(resolve_cluster(common), common.timeout));
  return say_done(common, {{"node", node}, {"done", "retired"}, {"voters", group.voters}},
                  node + " is retired; " + who_votes(group));
}

exit_code run_voters(const common_options& common, const std::string& count) {
  const auto contact = require_contact(common);
  if (!count.empty())
    contact->require({}, {{"do", "voters"}, {"count", count == "manual" ? 0 : std::stoi(count)}});
  const auto known = contact->refresh();
  const auto view = observe(resolve_cluster(common), common.timeout);
  const auto group = voting_in(view);
  constexpr std::array standings{"joining", "in", "leaving", "leaving"};
  table shown{{{"NODE"}, {"ADDRESS"}, {"ZONE"}, {"STANDING"}, {"VOTES"}}};
  auto nodes = nlohmann::ordered_json::array();
  for (const auto& [number, one] : known.nodes) {
    const auto id = name_of_node(number);
    const auto* standing = standings.at(static_cast<std::size_t>(one.is));
    shown.add({{id},
               {one.at.address},
               {one.at.zone.empty() ? "-" : one.at.zone},
               {standing},
               {group.votes(id) ? "yes" : "no"}});
    nodes.push_back({{"id", id},
                     {"address", one.at.address},
                     {"zone", one.at.zone},
                     {"standing", standing},
                     {"votes", group.votes(id)}});
  }
  const auto rule = known.voters == 0 ? "chosen by hand"
                                      : "chosen by the cluster, " + std::to_string(known.voters) + " at most";
  auto text = who_votes(group) + "; voters are " + rule + '\n' + shown.render(false);
  text.pop_back();
  return say_done(common, {{"voters", group.voters}, {"voters_max", known.voters}, {"nodes", nodes}}, text);
}

}  // namespace bulwark::cluster
