// SPDX-License-Identifier: BSD-3-Clause
#include "status_collector.hpp"

#include <caf/all.hpp>
#include <map>
#include <set>

#include "admin/json_fields.hpp"
#include "admin/node_file.hpp"
#include "application_queries.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/peer_directory.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/supervision/messages.hpp"
#include "bulwark/supervision/supervisor.hpp"
#include "cluster_report.hpp"
#include "node/group_json.hpp"
#include "node/job_admin_request.hpp"
#include "node/json_parcel.hpp"
#include "node_report.hpp"

namespace bulwark::node {
namespace {

struct response_timeout {
  std::uint64_t number = 0;
};

}  // namespace
}  // namespace bulwark::node

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::node::response_timeout)

namespace bulwark::node {
namespace {

using cluster::field;
using nlohmann::json;
using json_callback = std::function<void(json)>;

constexpr duration dashboard_operation_timeout = std::chrono::seconds{12};
constexpr duration node_query_timeout = std::chrono::seconds{2};
constexpr std::size_t events_per_report = 1000;

/// Hands out one callback for each field of an object, and delivers the object once all have been called.
class json_collection {
 public:
  json_collection(json initial, json_callback on_complete)
      : shared_{std::make_shared<state>(std::move(initial), std::move(on_complete))} {}
  json_collection(const json_collection&) = delete;
  json_collection& operator=(const json_collection&) = delete;

  [[nodiscard]] json_callback callback_for(std::string name) {
    ++shared_->missing;
    return [shared = shared_, name = std::move(name)](json value) {
      shared->fields[name] = std::move(value);
      shared->count_down();
    };
  }
  /// Declares that no more callbacks will be requested.
  void close() { shared_->count_down(); }

 private:
  struct state {
    state(json initial, json_callback callback)
        : fields(std::move(initial)), on_complete{std::move(callback)} {}
    void count_down() {
      if (--missing == 0) on_complete(std::move(fields));
    }

    json fields;
    json_callback on_complete;
    std::size_t missing = 1;
  };
  std::shared_ptr<state> shared_;
};

class status_collector final : public service_actor {
 public:
  status_collector(caf::actor_config& config, collector_options options)
      : service_actor{config}, options_{std::move(options)} {}

  const char* name() const override { return "bulwark.collector"; }

  caf::behavior make_behavior() override {
    return {[this](const json_parcel& parcel) -> caf::result<json_parcel> {
              auto promise = make_response_promise<json_parcel>();
              const json_callback respond = [promise](json response) mutable {
                promise.deliver(json_parcel{std::move(response)});
              };
              const auto verb = field<std::string>(parcel.what, "do");
              if (verb == "look") {
                report_cluster(parcel.what, respond);
              } else if (verb == "query") {
                query_application(parcel.what, respond);
              } else {
                route_operation(parcel.what, respond);
              }
              return promise;
            },
            [this](const peer_packet& packet) { receive_packet(packet); },
            [this](const peer_link_state& link) {
              options_.primary->peer_link_changed(link.peer, link.up);
              if (!link.up) return on_link_down(link.peer);
              unlinked_.erase(link.peer);
            },
            [this](response_timeout expired) { finish(expired.number, nullptr); }};
  }

  /// Breaks the reference cycles through the callbacks and the options.
  void on_exit() override {
    pending_.clear();
    options_ = {};
  }

 private:
  // -- requests from the dashboard

  void report_cluster(const json& query, const json_callback& respond) {
    const auto hosts = hosts_by_node();
    json_collection collection{
        json::object(), [this, hosts, respond](json reports) {
          respond(cluster_report_json(options_.node, hosts, *options_.peers->latest(), std::move(reports)));
        }};
    request_node_reports(hosts, query, collection);
    if (field<bool>(query, "jobs").value_or(false))
      ask_admin(job_admin_service_name, {{"what", "counts"}}, options_.timeout,
                collection.callback_for("job_counts"));
    if (const auto after = field<std::string>(query, "jobs_after"))
      ask_admin(job_admin_service_name,
                {{"what", "list"}, {"states", {"put_aside"}}, {"after", *after}, {"count", 20}},
                options_.timeout, collection.callback_for("jobs_put_aside"));
    collection.close();
  }

  void request_node_reports(const node_hosts& hosts, const json& query, json_collection& collection) {
    const auto seen = query.find("seen");
    for (const auto& [number, host] : hosts) {
      const auto id = cluster::name_of_node(number);
      json node_query{{"do", "glance"},
                      {"events_max", std::max<std::size_t>(50, events_per_report / hosts.size())}};
      if (seen != query.end() && seen->contains(id)) node_query["seen"] = seen->at(id);
      if (field<std::string>(query, "node") == id)
        for (const auto* detail : {"tree", "actor", "routers"})
          if (query.contains(detail)) node_query[detail] = query.at(detail);
      ask_node(number, node_query, options_.timeout, collection.callback_for(id));
    }
  }

  /// The monitoring port has checked the token, and has set the field "is_operator".
  void query_application(const json& arguments, const json_callback& respond) {
    const auto* query = find_application_query(arguments);
    if (!query || query->service) return serve_query(arguments, respond);
    json_collection collection{json::object(), [respond](json responses) {
                                 respond({{"ok", true}, {"nodes", std::move(responses)}});
                               }};
    for (const auto& [number, host] : hosts_by_node())
      ask_node(number, arguments, node_query_timeout, collection.callback_for(cluster::name_of_node(number)));
    collection.close();
  }

  void route_operation(const json& query, const json_callback& respond) {
    const auto* operation = find_operation(query);
    if (operation && operation->route == dashboard_route::this_node) return execute(query, respond);
    const auto id = field<std::string>(query, "node").value_or("");
    const auto node = cluster::number_of(id);
    const auto hosts = hosts_by_node();
    if (!hosts.contains(node)) return respond(failure("expected a node of the cluster in \"node\""));
    if (!operation)
      return respond(
          failure("expected " + options_.node.operations->list_names(transport::dashboard) + " in \"do\""));
    if (operation->route == dashboard_route::named_node) return execute_on(node, query, respond);
    const auto on_reports = [this, operation, id, hosts, respond,
                             caller = cluster::field_or_null(query, "caller")](const json& reports) {
      try {
        execute_on(executing_node(operation->route, id, hosts, reports),
                   {{"do", operation->name}, {"to", id}, {"caller", caller}}, respond);
      } catch (const cluster::failure& error) {
        respond(failure(error.what()));
      }
    };
    json_collection collection{json::object(), on_reports};
    request_node_reports(hosts, json::object(), collection);
    collection.close();
  }

  void execute_on(std::uint32_t node, const json& query, const json_callback& respond) {
    ask_node(node, query, dashboard_operation_timeout, [node, respond](json response) {
      respond(response.is_null()
                  ? failure(cluster::name_of_node(node) +
                            " does not answer; the operation may or may not have been executed")
                  : std::move(response));
    });
  }

  // -- requests that this node executes

  [[nodiscard]] const admin_operation* find_operation(const json& query) const {
    return options_.node.operations->find(field<std::string>(query, "do").value_or(""), transport::dashboard);
  }

  void execute(const json& query, const json_callback& respond) {
    ask_control(query, dashboard_operation_timeout, respond, transport::dashboard);
  }

  void serve_query(const json& arguments, const json_callback& respond) {
    const auto* query = find_application_query(arguments);
    if (!query) return respond(failure("this node does not support the requested query"));
    const bool is_operator = field<bool>(arguments, "is_operator").value_or(false);
    const auto on_response = [query, is_operator, respond](const json& response) {
      respond(query->present(response, is_operator));
    };
    if (!query->service) return ask_control(query->make_request(arguments), node_query_timeout, on_response);
    ask_admin(query->service, query->make_request(arguments), dashboard_operation_timeout, on_response);
  }

  void serve(const json& query, const json_callback& respond) {
    if (const auto* operation = find_operation(query);
        operation && operation->route != dashboard_route::this_node)
      return execute(query, respond);
    if (field<std::string>(query, "do") == "query") return serve_query(query, respond);
    if (field<std::string>(query, "do") != "glance")
      return respond(failure("this node does not support the requested operation"));
    // This timeout is shorter than the caller's, so that one stuck actor does not hide the rest of the
    // report.
    const auto timeout = options_.timeout * 2 / 3;
    json_collection collection{node_report_json(options_.node, query), respond};
    ask_control({{"do", "status"}, {"brief", true}}, timeout, collection.callback_for("status"));
    if (field<bool>(query, "tree").value_or(false))
      ask_control({{"do", "tree"}}, timeout, collection.callback_for("tree"));
    if (const auto path = field<std::string>(query, "actor"))
      ask_spec(options_.node.root(), *path, clock().now() + timeout, collection.callback_for("spec"));
    collection.close();
  }

  void ask_control(json query, duration timeout, const json_callback& respond,
                   transport via = transport::socket) {
    // NOLINTBEGIN(clang-analyzer-cplusplus.NewDeleteLeaks): the analyzer loses track of the copied functions
    request(options_.control, timeout, json_parcel{std::move(query), via})
        .then([respond](json_parcel& response) { respond(std::move(response.what)); },
              [respond](const caf::error& error) { respond(failure(error_sentence(error))); });
    // NOLINTEND(clang-analyzer-cplusplus.NewDeleteLeaks)
  }

  void ask_admin(const char* service, const json& query, duration timeout, const json_callback& respond) {
    ask_control(wrap_admin_request(service, query), timeout,
                [respond](const json& response) { respond(unwrap_admin_response(response)); });
  }

  /// Responds with null if there is no such child.
  void ask_spec(const caf::actor& supervisor, const std::string& path, instant deadline,
                const json_callback& respond) {
    const duration timeout = deadline - clock().now();
    if (!supervisor || timeout <= duration::zero()) return respond(nullptr);
    const auto on_error = [respond](const caf::error&) { respond(nullptr); };
    const auto slash = path.find('/');
    if (slash == std::string::npos) {
      request(supervisor, timeout, get_childspec{path})
          .then([respond](const child_spec& spec) { respond(spec_json(spec)); }, on_error);
      return;
    }
    request(supervisor, timeout, which_children{})
        .then(
            [this, path, slash, deadline, respond](const child_list& list) {
              const auto next = std::ranges::find(list.children, path.substr(0, slash), &child_info::id);
              // A worker would fail on a message that it does not know.
              const bool is_supervisor =
                  next != list.children.end() && next->kind == to_string(child_type::supervisor);
              ask_spec(is_supervisor ? next->handle : caf::actor{}, path.substr(slash + 1), deadline,
                       respond);
            },
            on_error);
  }

  // -- messages between collectors

  [[nodiscard]] node_hosts hosts_by_node() const {
    node_hosts hosts{{options_.node.node, options_.host}};
    const auto known = options_.peers->latest();
    for (const auto& [number, address] : known->addresses) hosts.emplace(number, address.host);
    return hosts;
  }

  /// Responds with null if the node does not answer.
  void ask_node(std::uint32_t node, const json& query, duration timeout, json_callback respond) {
    if (node == options_.node.node) return serve(query, respond);
    if (unlinked_.contains(node)) return respond(nullptr);
    pending_.emplace(++last_number_, std::pair{node, std::move(respond)});
    send_to(node, {{"number", last_number_}, {"ask", query}});
    delayed_send(this, timeout, response_timeout{last_number_});
  }

  void send_to(std::uint32_t node, const json& query) {
    constexpr std::size_t urgent_bytes_max = 32u << 10;
    peer_packet packet{node, lookout_channel, cluster::compact(query)};
    packet.is_urgent = packet.bytes.size() <= urgent_bytes_max;
    if (const auto link = options_.peers->link_to(node)) caf::anon_send(link, std::move(packet));
  }

  void receive_packet(const peer_packet& packet) {
    if (options_.primary->receive_from_peer(packet.peer, packet.bytes)) return;
    auto envelope = cluster::parse_object(packet.bytes);
    const auto number = field<std::uint64_t>(envelope, "number").value_or(0);
    if (!envelope.contains("ask")) return finish(number, std::move(envelope["told"]));
    serve(envelope["ask"], [this, node = packet.peer, number](json response) {
      send_to(node, {{"number", number}, {"told", std::move(response)}});
    });
  }

  void finish(std::uint64_t number, json response) {
    if (const auto found = pending_.extract(number)) found.mapped().second(std::move(response));
  }

  void on_link_down(std::uint32_t node) {
    unlinked_.insert(node);
    std::vector<std::uint64_t> numbers;
    for (const auto& [number, entry] : pending_)
      if (entry.first == node) numbers.push_back(number);
    for (const auto number : numbers) finish(number, nullptr);
  }

  collector_options options_;
  /// Maps the number of each pending request to the node that was asked and the callback.
  std::map<std::uint64_t, std::pair<std::uint32_t, json_callback>> pending_;
  /// Numbering starts from the clock, so that a late response to a previous incarnation matches no request.
  std::uint64_t last_number_ = static_cast<std::uint64_t>(clock().now().time_since_epoch().count());
  std::set<std::uint32_t> unlinked_;
};

}  // namespace

std::vector<admin_operation> dashboard_operations(std::function<void()> stop) {
  const auto drain = [stop = std::move(stop)](control_actor&, operation_call& call) {
    call.reply({{"ok", true}});
    stop();
  };
  return {
      {"drain", enrolment::right::operate, transport::dashboard, drain,
       dashboard_route::named_node_keeping_quorum},
  };
}

caf::actor spawn_status_collector(caf::actor_system& system, collector_options options) {
  return system.spawn<status_collector>(std::move(options));
}

}  // namespace bulwark::node
