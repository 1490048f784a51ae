// SPDX-License-Identifier: BSD-3-Clause
#include "status_collector.hpp"

#include <caf/all.hpp>
#include <map>
#include <set>

#include "admin/job_admin_service_name.hpp"
#include "admin/json_fields.hpp"
#include "admin/node_file.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/peer_directory.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/supervision/messages.hpp"
#include "bulwark/supervision/supervisor.hpp"
#include "cluster_report.hpp"
#include "node/group_json.hpp"
#include "node/json_parcel.hpp"
#include "node_report.hpp"

namespace bulwark::node {
namespace {

struct answer_overdue {
  std::uint64_t number = 0;
};

}  // namespace
}  // namespace bulwark::node

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::node::answer_overdue)

namespace bulwark::node {
namespace {

using cluster::field;
using nlohmann::json;
using json_taker = std::function<void(json)>;

constexpr duration change_patience = std::chrono::seconds{12};
constexpr std::size_t events_by_look = 1000;

/// Gives out takers for the fields of an object, and passes that on once each has been called.
class json_gathering {
 public:
  json_gathering(json first, json_taker then)
      : shared_{std::make_shared<state>(std::move(first), std::move(then))} {}
  json_gathering(const json_gathering&) = delete;
  json_gathering& operator=(const json_gathering&) = delete;

  [[nodiscard]] json_taker taker_of(std::string name) {
    ++shared_->missing;
    return [shared = shared_, name = std::move(name)](json part) {
      shared->all[name] = std::move(part);
      shared->count_one();
    };
  }
  /// No more are given out.
  void close() { shared_->count_one(); }

 private:
  struct state {
    state(json first, json_taker taker) : all(std::move(first)), then{std::move(taker)} {}
    void count_one() {
      if (--missing == 0) then(std::move(all));
    }

    json all;
    json_taker then;
    std::size_t missing = 1;
  };
  std::shared_ptr<state> shared_;
};

class status_collector final : public service_actor {
 public:
  status_collector(caf::actor_config& config, collector_options options)
      : service_actor{config}, options_{std::move(options)} {}

  const char* name() const override { return "bulwark.lookout"; }

  caf::behavior make_behavior() override {
    return {[this](const json_parcel& asked) -> caf::result<json_parcel> {
              auto promise = make_response_promise<json_parcel>();
              const json_taker then = [promise](json told) mutable {
                promise.deliver(json_parcel{std::move(told)});
              };
              field<std::string>(asked.what, "do") == "look" ? look(asked.what, then)
                                                             : change(asked.what, then);
              return promise;
            },
            [this](const peer_packet& packet) { take(packet); },
            [this](const peer_link_state& link) {
              if (options_.on_link) options_.on_link(link.peer, link.up);
              if (!link.up) return lose(link.peer);
              unlinked_.erase(link.peer);
            },
            [this](answer_overdue late) { finish(late.number, nullptr); }};
  }

  /// Both hold references to this actor.
  void on_exit() override { open_.clear(), options_ = {}; }

 private:
  // -- for the page

  void look(const json& asked, const json_taker& then) {
    const auto hosts = hosts_by_node();
    json_gathering all{
        json::object(), [this, hosts, then](json parts) {
          then(look_json(*options_.node.facts, hosts, options_.node.board->latest().get(), std::move(parts)));
        }};
    glance_at(hosts, asked, all);
    if (field<bool>(asked, "jobs").value_or(false))
      ask_desk({{"what", "counts"}}, options_.patience, all.taker_of("job_counts"));
    if (const auto after = field<std::string>(asked, "jobs_after"))
      ask_desk({{"what", "list"}, {"states", {"put_aside"}}, {"after", *after}, {"count", 20}},
               options_.patience, all.taker_of("jobs_put_aside"));
    all.close();
  }

  void glance_at(const node_hosts& hosts, const json& asked, json_gathering& all) {
    const auto seen = asked.find("seen");
    for (const auto& [number, host] : hosts) {
      const auto id = cluster::name_of_node(number);
      json its{{"do", "glance"}, {"events_max", std::max<std::size_t>(50, events_by_look / hosts.size())}};
      if (seen != asked.end() && seen->contains(id)) its["seen"] = seen->at(id);
      if (field<std::string>(asked, "node") == id)
        for (const auto* detail : {"tree", "actor", "routers"})
          if (asked.contains(detail)) its[detail] = asked.at(detail);
      ask_node(number, its, options_.patience, all.taker_of(id));
    }
  }

  void change(const json& asked, const json_taker& then) {
    const auto verb = field<std::string>(asked, "do");
    const auto id = field<std::string>(asked, "node").value_or("");
    const auto node = cluster::number_of(id);
    if (verb == "retry_job") return retry_job(field<std::string>(asked, "job").value_or(""), then);
    const auto hosts = hosts_by_node();
    if (!hosts.contains(node)) return then(failure("expected a node of the cluster in \"node\""));
    if (verb == "kill") return order(node, asked, then);
    if (verb != "drain" && verb != "move_leader")
      return then(failure("expected kill, drain, move_leader or retry_job in \"do\""));
    json_gathering all{json::object(), [this, verb = *verb, id, hosts, then](const json& glances) {
                         try {
                           order(carrier_of(verb, id, hosts, glances), {{"do", verb}, {"to", id}}, then);
                         } catch (const cluster::failure& why) {
                           then(failure(why.what()));
                         }
                       }};
    glance_at(hosts, json::object(), all);
    all.close();
  }

  void order(std::uint32_t node, const json& what, const json_taker& then) {
    ask_node(node, what, change_patience, [node, then](json told) {
      then(told.is_null()
               ? failure(cluster::name_of_node(node) + " does not answer; that may have been done or not")
               : std::move(told));
    });
  }

  void retry_job(const std::string& job, const json_taker& then) {
    ask_desk({{"what", "retry"}, {"whom", job}}, change_patience, [then](const json& told) {
      if (told.contains("error")) return then(failure(cluster::refusal_in(told)));
      then(field<std::uint64_t>(told, "changed") > 0
               ? json{{"ok", true}}
               : failure("there is no such job that waits or was put aside"));
    });
  }

  // -- for any lookout

  void answer(const json& asked, const json_taker& then) {
    const auto verb = field<std::string>(asked, "do");
    if (verb == "kill" || verb == "move_leader") return ask_control(asked, change_patience, then);
    if (verb == "drain") return then({{"ok", true}}), options_.stop();
    if (verb != "glance") return then(failure("this request is not understood here"));
    // Less than who asks waits: a part that is stuck must not hide the others.
    const auto limit = options_.patience * 2 / 3;
    json_gathering all{glance_json(options_.node, asked), then};
    ask_control({{"do", "status"}, {"brief", true}}, limit, all.taker_of("status"));
    if (field<bool>(asked, "tree").value_or(false))
      ask_control({{"do", "tree"}}, limit, all.taker_of("tree"));
    if (const auto path = field<std::string>(asked, "actor"))
      ask_spec(options_.node.root(), *path, clock().now() + limit, all.taker_of("spec"));
    all.close();
  }

  void ask_control(json what, duration limit, const json_taker& then) {
    request(options_.control, limit, json_parcel{std::move(what)})
        .then([then](json_parcel& told) { then(std::move(told.what)); },
              [then](const caf::error& why) { then(failure(error_sentence(why))); });
  }

  void ask_desk(const json& what, duration limit, const json_taker& then) {
    ask_control({{"do", "ask"}, {"service", job_admin_service_name}, {"text", cluster::compact(what)}}, limit,
                [then](json told) {
                  const auto text = field<std::string>(told, "answer");
                  then(text ? cluster::parse_object(*text) : std::move(told));
                });
  }

  /// Null if there is no such child.
  void ask_spec(const caf::actor& supervisor, const std::string& path, instant until,
                const json_taker& then) {
    const duration limit = until - clock().now();
    if (!supervisor || limit <= duration::zero()) return then(nullptr);
    const auto without = [then](const caf::error&) { then(nullptr); };
    const auto slash = path.find('/');
    if (slash == std::string::npos)
      return void(request(supervisor, limit, get_childspec{path})
                      .then([then](const child_spec& spec) { then(spec_json(spec)); }, without));
    request(supervisor, limit, which_children{})
        .then(
            [this, path, slash, until, then](const child_list& all) {
              const auto next = std::ranges::find(all.children, path.substr(0, slash), &child_info::id);
              // A worker would fail on a message that it does not know.
              const bool goes_on =
                  next != all.children.end() && next->kind == to_string(child_type::supervisor);
              ask_spec(goes_on ? next->handle : caf::actor{}, path.substr(slash + 1), until, then);
            },
            without);
  }

  // -- between lookouts

  [[nodiscard]] node_hosts hosts_by_node() const {
    node_hosts all{{options_.node.node, options_.host}};
    const auto known = options_.peers->latest();
    for (const auto& [number, at] : known->addresses) all.emplace(number, at.host);
    return all;
  }

  /// Null if it does not answer.
  void ask_node(std::uint32_t node, const json& what, duration limit, json_taker then) {
    if (node == options_.node.node) return answer(what, then);
    if (unlinked_.contains(node)) return then(nullptr);
    open_.emplace(++last_number_, std::pair{node, std::move(then)});
    send_to(node, {{"number", last_number_}, {"ask", what}});
    delayed_send(this, limit, answer_overdue{last_number_});
  }

  void send_to(std::uint32_t node, const json& what) {
    if (const auto link = options_.peers->link_to(node))
      caf::anon_send(link, peer_packet{node, lookout_channel, cluster::compact(what)});
  }

  void take(const peer_packet& packet) {
    if (options_.offer_packet && options_.offer_packet(packet.peer, packet.bytes)) return;
    auto said = cluster::parse_object(packet.bytes);
    const auto number = field<std::uint64_t>(said, "number").value_or(0);
    if (!said.contains("ask")) return finish(number, std::move(said["told"]));
    answer(said["ask"], [this, node = packet.peer, number](json told) {
      send_to(node, {{"number", number}, {"told", std::move(told)}});
    });
  }

  void finish(std::uint64_t number, json told) {
    if (const auto found = open_.extract(number)) found.mapped().second(std::move(told));
  }

  void lose(std::uint32_t node) {
    unlinked_.insert(node);
    std::vector<std::uint64_t> numbers;
    for (const auto& [number, one] : open_)
      if (one.first == node) numbers.push_back(number);
    for (const auto number : numbers) finish(number, nullptr);
  }

  collector_options options_;
  std::map<std::uint64_t, std::pair<std::uint32_t, json_taker>> open_;  ///< with whom it was asked
  /// By the clock, so that a late answer to an earlier lookout fits no question.
  std::uint64_t last_number_ = static_cast<std::uint64_t>(clock().now().time_since_epoch().count());
  std::set<std::uint32_t> unlinked_;
};

}  // namespace

caf::actor spawn_status_collector(caf::actor_system& system, collector_options options) {
  return system.spawn<status_collector>(std::move(options));
}

}  // namespace bulwark::node
