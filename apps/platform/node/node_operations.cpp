// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <array>
#include <caf/all.hpp>
#include <cstdio>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <string_view>
#include <utility>

#include "admin/json_fields.hpp"
#include "admin/node_file.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/core/replica.hpp"
#include "bulwark/consensus/group_machine.hpp"
#include "bulwark/consensus/log_store.hpp"
#include "bulwark/consensus/log_store_actor.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/consensus/replica_actor.hpp"
#include "bulwark/consensus/saved_state.hpp"
#include "bulwark/supervision/heartbeat_monitor.hpp"
#include "bulwark/supervision/messages.hpp"
#include "bulwark/supervision/tree.hpp"
#include "control_actor.hpp"
#include "events_json.hpp"
#include "group_json.hpp"
#include "instance_to_ask.hpp"
#include "members_json.hpp"
#include "node/state_operations.hpp"
#include "node/storage_operations.hpp"
#include "request_reports.hpp"
#include "status_json.hpp"

namespace bulwark::node {

namespace {

using nlohmann::json;

constexpr duration actor_timeout = std::chrono::milliseconds{400};
constexpr duration service_timeout = std::chrono::seconds{10};
constexpr duration binding_timeout = std::chrono::seconds{5};
constexpr duration change_timeout = std::chrono::seconds{12};
constexpr duration transfer_timeout = std::chrono::seconds{10};  ///< The replica gives up much earlier.
constexpr std::chrono::milliseconds answer_head_start{20};
constexpr const char* own_path = "control";  ///< This is the control actor's path in the node's tree.

/// Maps actor paths of earlier releases, which `kill` still accepts, to the current ones.
constexpr std::array<std::pair<std::string_view, const char*>, 6> former_actor_paths{
    {{"steward", "reconciler"},
     {"greeter", "discovery"},
     {"lookout", "collector"},
     {"job-desk", "app/job-admin"},
     {"app/job-desk", "app/job-admin"},
     {"app/children/job-desk", "app/children/job-admin"}}};

// -- status, leader and members

void add_peers(control_actor& self, const std::shared_ptr<json>& out, bool is_brief,
               const reply_function& reply) {
  self.request(self.options().heartbeats, actor_timeout, get_peers{})
      .then(
          [out, is_brief, reply](const peer_table& table) {
            for (const auto& peer : table.peers)
              (*out)["peers"].push_back(is_brief ? brief_json(peer) : to_json(peer));
            reply(std::move(*out));
          },
          [out, reply](caf::error&) { reply(std::move(*out)); });
}

/// The replica's fields and the peers are each left out if their actor does not respond in time.
void handle_status(control_actor& self, operation_call& call) {
  const auto& reply = call.reply;
  const bool is_brief = call.argument("brief") == true;
  auto out = std::make_shared<json>(status_json(self.options()));
  add_partitions(*out, *self.options().partitions);
  add_storage(*out, *self.options().partitions);
  self.options().add_backups(*out, is_brief);
  if (!is_brief) {
    add_work(*out, self.options());
    (*out)["scheduler"] = to_json(scheduler_stats_of(self.system()));
  }
  self.request(self.options().replica, actor_timeout, consensus::get_replica_status{})
      .then(
          [&self, out, is_brief, reply](const consensus::replica_report& report) {
            add_replica(*out, report);
            if (auto zone = self.options().partitions->critical_zone(report.voters); !zone.empty())
              (*out)["critical_zone"] = std::move(zone);
            add_peers(self, out, is_brief, reply);
          },
          [&self, out, is_brief, reply](caf::error&) {
            (*out)["ready"] = false;
            add_peers(self, out, is_brief, reply);
          });
}

/// The field "to" names a node, such as "n2".
void handle_move_leader(control_actor& self, operation_call& call) {
  const auto& reply = call.reply;
  const auto to = call.argument("to");
  const auto name = to.is_string() ? to.get<std::string>() : std::string{};
  const auto target = cluster::number_of(name);
  if (target == 0) return reply(failure("expected the node that is to lead in \"to\", such as n2"));
  self.request(self.options().replica, transfer_timeout, consensus::transfer_leadership{target})
      .then(
          [reply, name](const consensus::transfer_result& result) {
            const consensus::transfer_outcome outcome{result.outcome};
            if (outcome == consensus::transfer_outcome::moved) return reply({{"ok", true}, {"leader", name}});
            reply(failure("leadership did not go to " + name + ": " + consensus::to_string(outcome)));
          },
          [reply](caf::error&) { reply(failure("the replica did not answer in time")); });
}

void submit_group_change(control_actor& self, const consensus::change_group& change,
                         const reply_function& reply) {
  self.request(self.options().replica, change_timeout, change)
      .then(
          [reply](const consensus::group_change_result& result) {
            reply(to_json(consensus::change_outcome{result.outcome}));
          },
          [reply](caf::error&) { reply(failure("the replica did not answer in time")); });
}

void handle_change_group(control_actor& self, operation_call& call) {
  const auto& reply = call.reply;
  const auto change = to_change(call.request);
  if (!change)
    return reply(
        failure("expected add, promote, remove or replace in \"change\", a node such as n2 in "
                "\"node\", and for replace another in \"by\""));
  if (self.options().has_chosen_voters())
    return reply(failure(
        "the cluster chooses its voters automatically; run \"voters manual\" to change them by hand"));
  const auto newcomer = newcomer_of(*change);
  if (newcomer == 0 || newcomer == self.options().node) return submit_group_change(self, *change, reply);
  // Reject unknown nodes: the replica would wait for the vote of a node that cannot exist.
  self.request(self.options().heartbeats, actor_timeout, get_peers{})
      .then(
          [&self, change = *change, newcomer, reply](const peer_table& table) {
            const auto is_newcomer = [newcomer](const auto& peer) { return peer.peer == newcomer; };
            if (std::ranges::any_of(table.peers, is_newcomer))
              return submit_group_change(self, change, reply);
            reply(to_json(consensus::change_outcome::no_such_node));
          },
          [reply](caf::error&) { reply(to_json(consensus::change_outcome::busy)); });
}

/// Removes a node from the member list. This does not change the voters.
void handle_remove_member(control_actor& self, operation_call& call) {
  const auto& reply = call.reply;
  const auto node = call.argument("node");
  const auto name = node.is_string() ? node.get<std::string>() : std::string{};
  const auto number = cluster::number_of(name);
  if (number == 0) return reply(failure("expected a node that is down in \"node\", such as n2"));
  self.request(self.options().speaker, change_timeout, group_order{members::command{members::remove{number}}})
      .then(
          [reply, name](const group_answer& response) {
            const auto* result = std::get_if<membership_result>(&response.result);
            if (result && result->error == membership_error::none)
              return reply({{"ok", true}, {"removed", name}, {"view", result->view}});
            reply(failure(name + " is not removed: " +
                          to_string(result ? result->error : membership_error::malformed)));
          },
          [reply](const caf::error& error) { reply(failure(error_text(error))); });
}

/// Returns null if the name is not registered, because a stable reference to it would be kept forever.
[[nodiscard]] caf::expected<caf::actor> find_service(control_actor& self, const std::string& name) {
  const auto group = self.options().board->latest();
  if (!group) return caf::actor{};
  const auto chosen =
      instance_to_ask(group->names(), name, {self.options().node, self.options().board->incarnation()});
  return chosen.empty() ? caf::actor{} : self.options().names->whereis(chosen);
}

/// Sends "text" to the service called "service", or to one of its instances.
void handle_ask(control_actor& self, operation_call& call) {
  const auto& reply = call.reply;
  const auto name = call.argument("service");
  const auto text = call.argument("text");
  if (!name.is_string() || !text.is_string())
    return reply(failure("expected the name of a service in \"service\", and a text in \"text\""));
  const auto service = find_service(self, name.get<std::string>());
  if (!service) return reply(failure(error_text(service.error())));
  // A reference would hold the text for an instance that may be leaving, while others could answer.
  if (!*service || (is_stable_ref(*service) && ref_stats(*service).state != ref_state::bound)) {
    const auto now = self.clock().now();
    if (*service && !call.retry_deadline) call.retry_deadline = now + binding_timeout;
    if (call.retry_deadline <= now || self.options().facts->phase == node_phase::draining)
      return reply(ask_another("nobody serves \"" + name.get<std::string>() + "\""));
    self.delayed_send(&self, std::chrono::milliseconds{2}, std::move(call));
    return;
  }
  self.request(*service, service_timeout, text.get<std::string>())
      .then(
          [reply](const std::string& answer) {
            reply({{"ok", true}, {"answer", answer}});
          },
          [reply](const caf::error& error) {
            reply(failure("it did not answer with a text: " + error_text(error)));
          });
}

// -- the tree

void handle_tree(control_actor& self, operation_call& call) {
  const auto& reply = call.reply;
  const auto root = self.options().root();
  if (!root) return reply(failure("the node is still starting"));
  self.request(root, actor_timeout, get_tree{300})
      .then(
          [reply](const tree_node& tree) {
            reply({{"ok", true}, {"tree", json::parse(to_json(tree))}});
          },
          [reply](caf::error&) { reply(failure("the root supervisor did not answer in time")); });
}

void kill_path(control_actor& self, const caf::actor& root, const std::string& path,
               const reply_function& reply) {
  if (path == own_path) {
    // The response goes through the actor that is being killed, so the kill is delayed.
    caf::delayed_anon_send(root, answer_head_start, kill_child{path, {}});
    return reply({{"ok", true}, {"killed", path}});
  }
  self.request(root, actor_timeout, kill_child{path, {}})
      .then(
          [reply](const kill_result& result) {
            if (result.killed.empty()) return reply(failure(result.error));
            reply({{"ok", true}, {"killed", result.killed}});
          },
          [reply](caf::error&) { reply(failure("the root supervisor did not answer in time")); });
}

bool has_actor(const tree_node& tree, const std::string& id) {
  return std::ranges::any_of(tree.children,
                             [&](const tree_node& child) { return child.id == id || has_actor(child, id); });
}

/// An application may have chosen an id before one of the node's own actors was renamed to it. The id then
/// still means the application's actor.
std::string find_actor(tree_node tree, const std::string& id) {
  if (auto path = find_path(tree, id); !path.empty()) return path;
  std::erase_if(tree.children, [](const tree_node& child) { return child.id == "partitions"; });
  for (const auto& [former, current] : former_actor_paths)
    if (id == current) std::erase_if(tree.children, [&](const tree_node& child) { return child.id == id; });
  return find_path(tree, id);
}

void handle_kill(control_actor& self, operation_call& call) {
  const auto& reply = call.reply;
  const auto target = call.argument("actor");
  if (!target.is_string())
    return reply(failure("expected the path of an actor in \"actor\", such as clients/sessions/session1"));
  const auto path = target.get<std::string>();
  const auto root = self.options().root();
  if (!root) return reply(failure("the node is still starting"));
  const char* renamed_to = nullptr;
  for (const auto& [former, current] : former_actor_paths)
    if (path == former) renamed_to = current;
  if (!renamed_to && path.contains('/')) return kill_path(self, root, path, reply);
  self.request(root, actor_timeout, get_tree{300})
      .then(
          [&self, root, path, renamed_to, reply](const tree_node& tree) {
            // An actor of the application may have the former id, and then takes precedence.
            const auto id = path.substr(path.rfind('/') + 1);
            if (renamed_to && !has_actor(tree, id)) return kill_path(self, root, renamed_to, reply);
            const auto found = id == path ? find_actor(tree, id) : path;
            if (found.empty())
              return reply(failure("no actor, or more than one, is called \"" + path + "\"; see the tree"));
            kill_path(self, root, found, reply);
          },
          [reply](caf::error&) { reply(failure("the root supervisor did not answer in time")); });
}

void handle_events(control_actor& self, operation_call& call) {
  call.reply(events_json(*self.options().events, self.options().facts->incarnation, call.request));
}

// -- the node

void handle_members(control_actor& self, operation_call& call) {
  call.reply(members_json(self.options().board->latest().get()));
}

void handle_application_metrics(control_actor& /*self*/, operation_call& call) {
  call.reply({{"ok", true},
              {"metrics", application_metrics_json()},
              {"parts", part_metrics_json()},
              {"requests", request_meters_json()}});
}

void handle_traces(control_actor& self, operation_call& call) {
  const auto trace_id = cluster::field<std::string>(call.request, "trace").value_or("");
  call.reply({{"ok", true}, {"spans", spans_json(self.options().facts->id, trace_id)}});
}

void handle_drain(control_actor& self, operation_call& call) {
  self.options().drain();
  call.reply({{"ok", true}});
}

}  // namespace

std::vector<admin_operation> node_operations() {
  using enrolment::right;
  constexpr auto cli = transport::socket | transport::admin_port;
  return {
      {"status", right::read, cli, handle_status},
      {"members", right::read, cli, handle_members},
      {"tree", right::read, cli, handle_tree},
      {"events", right::read, cli, handle_events},
      {.name = "ask",
       .permission = right::operate,
       .transports = cli,
       .handler = handle_ask,
       .delays_drain = true},
      {"kill", right::operate, cli | transport::dashboard, handle_kill},
      {"move_leader", right::operate, cli | transport::dashboard, handle_move_leader,
       dashboard_route::leader},
      {"change_group", right::operate, cli, handle_change_group},
      {"remove_member", right::operate, cli, handle_remove_member},
      {"hash", right::read, cli, handle_hash},
      {"log_ends", right::read, cli, handle_log_ends},
      {"forget_answers", right::operate, cli, handle_forget_answers},
      {"compact", right::operate, cli, handle_compact},
      // This operation writes to any path that the caller names, so it must not be offered remotely.
      {"save_state", right::operate, transport::socket, handle_save_state},
      {"drop_state", right::operate, cli, handle_drop_state},
      {"partition", right::operate, cli, handle_partition},
      {"finalize_upgrade", right::operate, cli, handle_finalize_upgrade},
      {"application_metrics", right::read, cli, handle_application_metrics},
      {"traces", right::read, cli, handle_traces},
      // The other transports have their own rows for `drain`, which also keep a launcher from restarting the
      // node.
      {"drain", right::operate, transport::socket, handle_drain},
  };
}

}  // namespace bulwark::node
