// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/front.hpp"

#include <netdb.h>
#include <unistd.h>

#include <array>
#include <caf/all.hpp>
#include <string>
#include <utility>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/actors/next_tick.hpp"
#include "bulwark/actors/own_turn.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "bulwark/kv/lua_engine.hpp"
#include "digests.hpp"
#include "round_mail.hpp"
#include "service_shared.hpp"
#include "session.hpp"
#include "tcp_server.hpp"

namespace bulwark::kv {

namespace {

// One read may go beyond what the largest command needs, and so may the line that announces one word too
// many.
constexpr std::size_t read_bytes_max = 128u << 10;

/// The rest is for what stands around commands on their way to the replica.
constexpr std::size_t replicated_bytes_max = consensus::payload_bytes_max - (1u << 20);

constexpr auto look_interval = std::chrono::milliseconds{200};
/// Until a node has learned the time of the log, it would go by its wall clock if it came to lead.
constexpr auto asking_interval = std::chrono::milliseconds{10};
/// Only then does a new node know that it has to ask.
constexpr auto time_to_read_the_log = std::chrono::seconds{2};

/// Client TLS may have been switched since the previous process handed its sockets over.
void drop_if_reach_differs(std::vector<int>& sockets, const std::string& wanted_host) {
  sockaddr_storage storage{};
  auto* address = reinterpret_cast<sockaddr*>(&storage);
  socklen_t size = sizeof storage;
  std::array<char, NI_MAXHOST> host{};
  if (sockets.empty() || ::getsockname(sockets.front(), address, &size) != 0 ||
      ::getnameinfo(address, size, host.data(), host.size(), nullptr, 0, NI_NUMERICHOST) != 0 ||
      is_loopback(host.data()) == is_loopback(wanted_host))
    return;
  for (const int socket : std::exchange(sockets, {})) ::close(socket);
}

std::shared_ptr<tcp_server> open_port(caf::actor_system& system,
                                      const std::shared_ptr<service::shared>& shared,
                                      const std::shared_ptr<const client_listener>& listener,
                                      std::vector<int> sockets) {
  const auto& options = shared->options;
  const auto mail = std::make_shared<round_mail>();
  auto server = std::make_shared<tcp_server>(tcp_server_options{
      .host = listener->options.host,
      .port = shared->port,
      .limits = {.input_bytes_max = options.conversation.requests.command_bytes_max + read_bytes_max,
                 .output_bytes_pause = options.output_bytes_pause,
                 .output_bytes_max = options.output_bytes_max},
      .budget = shared->budget,
      .admit =
          [shared, listener, mail](const auto& peer, const auto& local) {
            return service::shared::admit(shared, *listener, mail, peer, local);
          },
      .around =
          [&system, mail](const auto& one_round) {
            const own_turn turn{system};
            mail->hold_during(one_round);
          },
      .sockets = std::move(sockets),
  });
  shared->port = server->port();
  shared->opened(server);
  return server;
}

/// Gives the client port a place in the supervision tree: the port is open as long as this actor lives. And
/// lets the time pass in a log into which nobody writes, so that keys which have ended are erased.
class front : public system_actor {
 public:
  front(caf::actor_config& config, std::shared_ptr<tcp_server> server,
        std::shared_ptr<service::shared> service, std::shared_ptr<const client_listener> listener)
      : system_actor{config},
        server_{std::move(server)},
        service_{std::move(service)},
        listener_{std::move(listener)} {}

  caf::behavior make_behavior() override {
    rest();
    return {[this](caf::tick_atom) { look(); }};
  }

  void on_exit() override { server_.reset(), service_.reset(); }

  const char* name() const override { return "bulwark.kv.front"; }

 private:
  void rest() {
    const bool is_new = std::chrono::steady_clock::now() < began_ + time_to_read_the_log;
    const auto interval = is_new || service_->totals().asks_the_time ? asking_interval : look_interval;
    scheduled_send(this, next_tick(system(), interval), caf::tick_atom_v);
  }

  void follow_listener() {
    const auto wanted = service_->listener.load();
    if (wanted == listener_ || service_->draining) return;
    listener_ = wanted;
    server_.reset();
    server_ = open_port(system(), service_, listener_, {});
  }

  void look() {
    follow_listener();
    const auto now = std::chrono::steady_clock::now();
    service_->sample_commands(now);
    const auto state = service_->totals();
    if (!state.asks_the_time && state.tick_due > now) return rest();
    request(service_->options.replica, service_->options.status_timeout, consensus::get_replica_status{})
        .then(
            [this, state](const consensus::replica_report& report) {
              report.role == "leader" || (state.asks_the_time && report.leader != 0) ? tick(state.expired)
                                                                                     : rest();
            },
            [this](const caf::error&) { rest(); });
  }

  /// Goes on at once as long as that erases many keys.
  void tick(std::uint64_t expired) {
    request(service_->options.replica, service_->options.answer_timeout,
            consensus::submit{static_cast<std::uint8_t>(consensus::request_kind::write),
                              machine::tick(service_->life), 0})
        .then(
            [this, expired](const consensus::submit_result&) {
              service_->totals().expired > expired + 1000 ? look() : rest();
            },
            [this](const caf::error&) { rest(); });
  }

  std::shared_ptr<tcp_server> server_;
  std::shared_ptr<service::shared> service_;
  std::shared_ptr<const client_listener> listener_;
  const instant began_ = std::chrono::steady_clock::now();
};

}  // namespace

std::string front_options::validate() const {
  if (sessions == 0) return "sessions is 0; expected at least 1";
  if (!replica) return "replica is missing";
  if (certificate.empty() != key.empty())
    return "only one of certificate and key is set; expected both, or none";
  for (const auto& [name, bytes] : {std::pair{"command_bytes_max", conversation.requests.command_bytes_max},
                                    std::pair{"batch_bytes_max", conversation.batch_bytes_max}})
    if (bytes > replicated_bytes_max)
      return name + (" is " + std::to_string(bytes)) + "; expected at most " +
             std::to_string(replicated_bytes_max);
  if (conversation.requests.command_bytes_max < conversation.requests.bulk_bytes_max)
    return "command_bytes_max is below bulk_bytes_max; expected at least as much";
  if (conversation.requests.bulk_bytes_max < conversation.batches.value_bytes_max)
    return "bulk_bytes_max is below value_bytes_max; expected at least as much";
  if (output_bytes_max <= conversation.batches.reply_bytes_max + output_bytes_pause)
    return "output_bytes_max is too small; expected more than reply_bytes_max and output_bytes_pause "
           "together";
  return {};
}

service::service(front_options options) {
  BULWARK_INVARIANT(options.validate().empty());
  shared_ = std::make_shared<shared>(std::move(options));
}

service::child_start service::session_child(std::size_t) const {
  return [shared = shared_](caf::actor_system& system, const caf::actor&) {
    return spawn_session(system, shared);
  };
}

service::child_start service::front_child() const {
  return [shared = shared_](caf::actor_system& system, const caf::actor&) {
    const auto& options = shared->options;
    auto listener = shared->listener.load();
    auto sockets = options.take_port_over ? options.take_port_over() : std::vector<int>{};
    drop_if_reach_differs(sockets, listener->options.host);
    auto server = open_port(system, shared, listener, std::move(sockets));
    auto result = system.spawn<front>(std::move(server), shared, std::move(listener));
    if (options.on_listening) options.on_listening(shared->port);
    return result;
  };
}

std::function<std::unique_ptr<consensus::state_machine>()> service::machine_factory() const {
  return [self = *this] { return self.make_machine({}); };
}

std::unique_ptr<consensus::state_machine> service::make_machine(
    std::function<std::string()> obstacle, std::function<store_rules()> rules,
    std::function<std::string()> obstacle_to_types) const {
  shared_->life = std::stoull(random_digits(15), nullptr, 16) + 1;
  return std::make_unique<machine>(
      [shared = shared_](const machine_totals& totals) { shared->set_totals(totals); },
      machine_surroundings{
          .life = shared_->life,
          .now =
              [] {
                return clock_reading{std::chrono::steady_clock::now(), unix_ms()};
              },
          .scripts = make_lua_engine(),
          .obstacle = std::move(obstacle),
          .on_settings = [shared = shared_](const auto& settings) { shared->take_settings(settings); },
          .on_read =
              [shared = shared_](std::uint64_t hits, std::uint64_t misses) {
                shared->hits.fetch_add(hits, std::memory_order_relaxed);
                shared->misses.fetch_add(misses, std::memory_order_relaxed);
              },
          .on_denial =
              [shared = shared_](std::string_view user, const denial& what) {
                shared->note_denial({what, std::string{user}, {}, "lua"});
              },
          .on_published = [shared = shared_](const published_messages& all) { shared->deliver(all); },
          .rules = std::move(rules),
          .receptions_of = [shared = shared_](
                               std::string_view channel,
                               bool is_sharded) { return shared->receptions_of(channel, is_sharded); },
          .obstacle_to_types = std::move(obstacle_to_types),
          .on_ready =
              [shared = shared_](const ready_keys& changed) {
                shared->with_blocked_clients([&](blocked_clients& blocked) { blocked.wake(changed); });
              },
          .allows_bounded_batches = consensus::is_upgrade_finalized});
}

void service::set_listener(const listener_options& wanted) const {
  if (wanted != listener()) shared_->listener = std::make_shared<const client_listener>(wanted);
}

listener_options service::listener() const { return shared_->listener.load()->options; }

void service::drain() { shared_->drain(); }

consensus::bytes service::forget_answers_command() const {
  return shared_->known_settings.load()->is_typed ? machine::forget_answers() : consensus::bytes{};
}

std::size_t service::connections() const { return shared_->connections(); }

std::shared_ptr<const traffic_meter> service::traffic() const { return {shared_, &shared_->traffic}; }

std::uint16_t service::port() const { return shared_->port; }

}  // namespace bulwark::kv
