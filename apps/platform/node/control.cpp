// SPDX-License-Identifier: BSD-3-Clause
#include "control.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <cstdio>
#include <filesystem>
#include <nlohmann/json.hpp>
#include <utility>

#include "admin/node_file.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/actors/system_actor.hpp"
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
#include "control_socket.hpp"
#include "dashboard/page_tokens.hpp"
#include "events_json.hpp"
#include "group_json.hpp"
#include "instance_to_ask.hpp"
#include "json_parcel.hpp"
#include "members_json.hpp"
#include "status_json.hpp"

namespace bulwark::node {

namespace {

using nlohmann::json;
using reply_function = control_socket::reply_function;

/// A line that came in on the control socket.
struct control_request {
  json what;
  reply_function reply;
  std::optional<instant> waits_until{};  ///< It is an "ask" that waits for its service to become reachable.
};

}  // namespace
}  // namespace bulwark::node

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::node::control_request)

namespace bulwark::node {
namespace {

constexpr duration answer_limit = std::chrono::milliseconds{400};
constexpr duration hash_limit = std::chrono::seconds{60};  ///< for a state that is large
constexpr duration save_limit = std::chrono::minutes{60};  ///< likewise, and a slow disk
constexpr duration service_limit = std::chrono::seconds{10};
constexpr duration binding_limit = std::chrono::seconds{5};
constexpr duration change_limit = std::chrono::seconds{12};
constexpr duration transfer_limit = std::chrono::seconds{10};  ///< the replica itself ends it much earlier
constexpr std::chrono::milliseconds answer_head_start{20};
constexpr const char* own_path = "control";  ///< in the tree of the node, see node_tree.hpp

/// No service was asked, and another node may know better.
json ask_another(const std::string& why) {
  auto refusal = failure(why);
  refusal["ask_another"] = true;
  return refusal;
}

/// Counts as one of `open` until its last copy is gone.
reply_function counted(reply_function reply, const std::shared_ptr<std::atomic<std::size_t>>& open) {
  ++*open;
  const std::shared_ptr<void> share{nullptr, [open](void*) { --*open; }};
  return [reply = std::move(reply), share](json answer) { reply(std::move(answer)); };
}

class control_actor final : public system_actor {
 public:
  control_actor(caf::actor_config& config, control_options options)
      : system_actor{config}, options_{std::move(options)} {}

  const char* name() const override { return "bulwark.control"; }

  caf::behavior make_behavior() override {
    // A weak address: the socket must not keep its own actor alive.
    const auto self = caf::actor_cast<caf::actor_addr>(this);
    const auto pass_on = [self, facts = options_.facts, asks = options_.open_asks, data = options_.directory](
                             json what, reply_function reply) {
      // In the thread of the socket, as that waits for the disk.
      if (what["do"] == "page_token" || what["do"] == "revoke_page_tokens")
        return reply(change_page_tokens(data, what));
      if (what["do"] == "ask") {
        // Counted first: a node that stops says so first, and then looks at the count.
        reply = counted(std::move(reply), asks);
        // Not left to the actor, which may end before it comes to that.
        if (facts->phase == node_phase::draining) return reply(ask_another("the node is about to stop"));
      }
      if (const auto actor = caf::actor_cast<caf::actor>(self))
        caf::anon_send(actor, control_request{std::move(what), std::move(reply)});
      else
        reply(failure("the node ends"));
    };
    socket_ = std::make_unique<control_socket>(options_.directory, pass_on);
    return {[this](control_request& request) { take(request); },
            [this](json_parcel& asked) -> caf::result<json_parcel> {
              auto promise = make_response_promise<json_parcel>();
              control_request request{std::move(asked.what), [promise](json told) mutable {
                                        promise.deliver(json_parcel{std::move(told)});
                                      }};
              take(request);
              return promise;
            }};
  }

  /// Before a successor can exist, which takes over the socket's name.
  void on_exit() override { socket_.reset(); }

 private:
  void take(control_request& request) {
    const auto what = request.what["do"].get<std::string>();
    if (what == "status") return status(request.what["brief"] == true, request.reply);
    if (what == "application_metrics")
      return request.reply(
          {{"ok", true}, {"metrics", application_metrics_json()}, {"parts", part_metrics_json()}});
    if (what == "members") return request.reply(members_json(options_.board->latest().get()));
    if (what == "tree") return tree(request.reply);
    if (what == "events")
      return request.reply(events_json(*options_.events, options_.facts->incarnation, request.what));
    if (what == "ask") return ask(request);
    if (what == "kill") return kill(request.what.value("actor", json{}), request.reply);
    if (what == "move_leader") return move_leader(request.what.value("to", json{}), request.reply);
    if (what == "change_group") return change_group(request.what, request.reply);
    if (what == "remove_member") return remove_member(request.what.value("node", json{}), request.reply);
    if (what == "hash") return hash(request.what.value("at", json{}), request.reply);
    if (what == "save_state") return save_state(request.what.value("file", json{}), request.reply);
    if (what == "drop_state") return drop_state(request.what.value("name", json{}), request.reply);
    if (what == "drain") {
      options_.drain();
      return request.reply({{"ok", true}});
    }
    request.reply(failure(
        "\"" + what +
        "\" is not understood; expected status, members, tree, events, ask, kill, move_leader, change_group, "
        "remove_member, hash, save_state, drop_state, application_metrics, page_token, revoke_page_tokens or "
        "drain"));
  }

  // -- status: the replica's part, then the peers', each left out if its actor does not answer in time

  void status(bool is_brief, const reply_function& reply) {
    auto out = std::make_shared<json>(status_json(options_));
    if (!is_brief) {
      add_work(*out, options_);
      (*out)["scheduler"] = to_json(scheduler_stats_of(system()));
    }
    request(options_.replica, answer_limit, consensus::get_replica_status{})
        .then(
            [this, out, is_brief, reply](const consensus::replica_report& report) {
              add_replica(*out, report);
              add_peers(out, is_brief, reply);
            },
            [this, out, is_brief, reply](caf::error&) {
              (*out)["ready"] = false;
              add_peers(out, is_brief, reply);
            });
  }

  void add_peers(const std::shared_ptr<json>& out, bool is_brief, const reply_function& reply) {
    request(options_.heartbeats, answer_limit, get_peers{})
        .then(
            [out, is_brief, reply](const peer_table& table) {
              for (const auto& peer : table.peers)
                (*out)["peers"].push_back(is_brief ? brief_json(peer) : to_json(peer));
              reply(std::move(*out));
            },
            [out, reply](caf::error&) { reply(std::move(*out)); });
  }

  /// `to` is "n2".
  void move_leader(const json& to, const reply_function& reply) {
    const auto name = to.is_string() ? to.get<std::string>() : std::string{};
    const auto target = cluster::number_of(name);
    if (target == 0) return reply(failure("expected the node that is to lead in \"to\", such as n2"));
    request(options_.replica, transfer_limit, consensus::transfer_leadership{target})
        .then(
            [reply, name](const consensus::transfer_result& result) {
              const consensus::transfer_outcome how{result.outcome};
              if (how == consensus::transfer_outcome::moved) return reply({{"ok", true}, {"leader", name}});
              reply(failure("leadership did not go to " + name + ": " + consensus::to_string(how)));
            },
            [reply](caf::error&) { reply(failure("the replica did not answer in time")); });
  }

  void change_group(const json& what, const reply_function& reply) {
    const auto change = to_change(what);
    if (!change)
      return reply(
          failure("expected add, promote, remove or replace in \"change\", a node such as n2 in "
                  "\"node\", and for replace another in \"by\""));
    if (options_.has_chosen_voters())
      return reply(failure("the cluster chooses its voters by itself; \"voters manual\" ends that"));
    const auto newcomer = newcomer_of(*change);
    if (newcomer == 0 || newcomer == options_.node) return pass_on(*change, reply);
    // The replica would wait for one that cannot exist, with the vote that it was given.
    request(options_.heartbeats, answer_limit, get_peers{})
        .then(
            [this, change = *change, newcomer, reply](const peer_table& table) {
              const auto is = [newcomer](const auto& peer) { return peer.peer == newcomer; };
              if (std::ranges::any_of(table.peers, is)) return pass_on(change, reply);
              reply(to_json(consensus::change_outcome::no_such_node));
            },
            [reply](caf::error&) { reply(to_json(consensus::change_outcome::busy)); });
  }

  void pass_on(const consensus::change_group& change, const reply_function& reply) {
    request(options_.replica, change_limit, change)
        .then(
            [reply](const consensus::group_change_result& result) {
              reply(to_json(consensus::change_outcome{result.outcome}));
            },
            [reply](caf::error&) { reply(failure("the replica did not answer in time")); });
  }

  /// Off the list of members, which has nothing to do with who votes.
  void remove_member(const json& node, const reply_function& reply) {
    const auto name = node.is_string() ? node.get<std::string>() : std::string{};
    const auto number = cluster::number_of(name);
    if (number == 0) return reply(failure("expected a node that is down in \"node\", such as n2"));
    request(options_.speaker, change_limit, group_order{members::command{members::remove{number}}})
        .then(
            [reply, name](const group_answer& told) {
              const auto* result = std::get_if<membership_result>(&told.result);
              if (result && result->error == membership_error::none)
                return reply({{"ok", true}, {"removed", name}, {"view", result->view}});
              reply(failure(name + " is not removed: " +
                            to_string(result ? result->error : membership_error::malformed)));
            },
            [reply](const caf::error& why) { reply(failure(error_text(why))); });
  }

  /// Sends "text" to the service called "service", or to one of its instances.
  void ask(control_request& question) {
    const auto& what = question.what;
    const auto& reply = question.reply;
    const auto name = what.value("service", json{});
    const auto text = what.value("text", json{});
    if (!name.is_string() || !text.is_string())
      return reply(failure("expected the name of a service in \"service\", and a text in \"text\""));
    const auto whom = serving(name.get<std::string>());
    if (!whom) return reply(failure(error_text(whom.error())));
    // A reference would hold the text for an instance that may be leaving, while others could answer.
    if (!*whom || (is_stable_ref(*whom) && ref_stats(*whom).state != ref_state::bound)) {
      const auto now = clock().now();
      if (*whom && !question.waits_until) question.waits_until = now + binding_limit;
      if (question.waits_until <= now || options_.facts->phase == node_phase::draining)
        return reply(ask_another("nobody serves \"" + name.get<std::string>() + "\""));
      delayed_send(this, std::chrono::milliseconds{2}, std::move(question));
      return;
    }
    request(*whom, service_limit, text.get<std::string>())
        .then(
            [reply](const std::string& answer) {
              reply({{"ok", true}, {"answer", answer}});
            },
            [reply](const caf::error& why) {
              reply(failure("it did not answer with a text: " + error_text(why)));
            });
  }

  /// Null if the group knows nobody of that name: a reference to whoever may come would be kept for ever.
  [[nodiscard]] caf::expected<caf::actor> serving(const std::string& name) const {
    const auto group = options_.board->latest();
    if (!group) return caf::actor{};
    const auto chosen = instance_to_ask(group->names(), name, {options_.node, options_.board->incarnation()});
    return chosen.empty() ? caf::actor{} : options_.names->whereis(chosen);
  }

  // -- the state

  /// `at` is a slot, or nothing.
  void hash(const json& at, const reply_function& reply) {
    const auto wanted = at.is_number_unsigned() ? at.get<std::uint64_t>() : 0;
    ask_state({consensus::slot{wanted}}, reply, [reply](const consensus::replica_state& found) {
      char text[32];
      std::snprintf(text, sizeof text, "%016llx", static_cast<unsigned long long>(found.hash));
      reply({{"ok", true}, {"slot", number(found.at)}, {"hash", text}, {"bytes", found.size}});
    });
  }

  /// Without the membership: that is of this cluster alone.
  void save_state(const json& file, const reply_function& reply) {
    if (!file.is_string() || !std::filesystem::path{file.get<std::string>()}.is_absolute())
      return reply(failure("expected an absolute path in \"file\""));
    const auto writer = [path = file.get<std::string>(),
                         cluster = options_.facts->cluster](consensus::slot at) {
      return std::shared_ptr{consensus::make_saved_state_writer(path, cluster, at)};
    };
    ask_state({{}, writer}, reply, [reply](const consensus::replica_state& found) {
      reply({{"ok", true}, {"slot", number(found.at)}, {"bytes", found.size}});
    });
  }

  void drop_state(const json& state, const reply_function& reply) {
    const auto name = state.is_string() ? state.get<std::string>() : std::string{};
    if (std::ranges::count(process_warnings().all(), "unclaimed-state/" + name, &node_warning::about) == 0)
      return reply(failure("expected the name of an unclaimed state in \"name\""));
    const auto not_confirmed = failure("the cluster did not confirm that the state was dropped");
    const consensus::submit command{static_cast<std::uint8_t>(consensus::request_kind::write),
                                    consensus::drop_state_command(name)};
    request(options_.replica, change_limit, command)
        .then(
            [=](const consensus::submit_result& result) {
              if (consensus::outcome{result.outcome} != consensus::outcome::done) return reply(not_confirmed);
              reply({{"ok", true}, {"dropped", name}});
            },
            [=](const caf::error&) { reply(not_confirmed); });
  }

  template <class Then>
  void ask_state(const consensus::get_state& what, const reply_function& reply, Then then) {
    request(options_.replica, what.write_to ? save_limit : hash_limit, what)
        .then(
            [reply, then](const consensus::replica_state& found) {
              if (!found.found) return reply(failure("that slot is gone by, or the state cannot be saved"));
              then(found);
            },
            [reply](const caf::error& why) {
              if (const auto problem = consensus::text_of(why)) return reply(failure(*problem));
              reply(failure("the replica did not get there in time"));
            });
  }

  // -- the tree

  void tree(const reply_function& reply) {
    const auto root = options_.root();
    if (!root) return reply(failure("the node starts"));
    request(root, answer_limit, get_tree{300})
        .then(
            [reply](const tree_node& tree) {
              reply({{"ok", true}, {"tree", json::parse(to_json(tree))}});
            },
            [reply](caf::error&) { reply(failure("the root supervisor did not answer in time")); });
  }

  void kill(const json& target, const reply_function& reply) {
    if (!target.is_string())
      return reply(failure("expected the path of an actor in \"actor\", such as clients/sessions/session1"));
    const auto path = target.get<std::string>();
    const auto root = options_.root();
    if (!root) return reply(failure("the node starts"));
    if (path.find('/') != std::string::npos) return kill_path(root, path, reply);
    request(root, answer_limit, get_tree{300})
        .then(
            [this, root, path, reply](const tree_node& tree) {
              const auto found = find_path(tree, path);
              if (found.empty())
                return reply(failure("no actor, or more than one, is called \"" + path + "\"; see the tree"));
              kill_path(root, found, reply);
            },
            [reply](caf::error&) { reply(failure("the root supervisor did not answer in time")); });
  }

  void kill_path(const caf::actor& root, const std::string& path, const reply_function& reply) {
    if (path == own_path) {
      // The answer goes through what the kill ends: it gets a head start.
      caf::delayed_anon_send(root, answer_head_start, kill_child{path, {}});
      return reply({{"ok", true}, {"killed", path}});
    }
    request(root, answer_limit, kill_child{path, {}})
        .then(
            [reply](const kill_result& result) {
              if (result.killed.empty()) return reply(failure(result.error));
              reply({{"ok", true}, {"killed", result.killed}});
            },
            [reply](caf::error&) { reply(failure("the root supervisor did not answer in time")); });
  }

  control_options options_;
  std::unique_ptr<control_socket> socket_;
};

}  // namespace

caf::actor spawn_control(caf::actor_system& system, control_options options) {
  return system.spawn<control_actor>(std::move(options));
}

}  // namespace bulwark::node
