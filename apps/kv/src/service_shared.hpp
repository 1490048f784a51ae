// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <caf/actor.hpp>
#include <caf/actor_control_block.hpp>
#include <mutex>
#include <set>
#include <unordered_map>
#include <vector>

#include "bulwark/kv/core/auth_throttle.hpp"
#include "bulwark/kv/core/machine.hpp"
#include "bulwark/kv/front.hpp"
#include "channel.hpp"
#include "cluster_clients.hpp"
#include "cluster_subscribers.hpp"
#include "monitors.hpp"
#include "session_messages.hpp"
#include "shared_gate.hpp"
#include "tcp_server.hpp"

namespace bulwark::kv {

class round_mail;
class tls_clients;

struct client_listener {
  /// Throws std::invalid_argument.
  explicit client_listener(listener_options given);

  listener_options options;
  std::shared_ptr<tls_clients> tls;  ///< May be null.
};

/// What sessions and front have in common, and what outlives them. Thread-safe.
struct service::shared final : server_view {
  explicit shared(front_options with);

  /// Decides on a new connection. Called in the I/O thread of the front.
  static admission admit(const std::shared_ptr<shared>& self, const client_listener& through,
                         const std::shared_ptr<round_mail>& mail, const std::string& peer,
                         const std::string& local);

  /// Has all sessions end their conversations.
  void drain();
  void add_session(const caf::actor& session);
  void opened(const std::shared_ptr<tcp_server>& server);

  void forget(std::uint64_t client);
  [[nodiscard]] std::size_t connections() const;

  [[nodiscard]] server_facts facts() const override;
  [[nodiscard]] server_counts counts() const override;
  [[nodiscard]] std::vector<client_record> clients() const override;
  [[nodiscard]] std::optional<resp_address> address_of(std::uint32_t node) const override;
  void update(const client_record& client) override;
  void count_commands(std::uint64_t commands) override;
  [[nodiscard]] bool take_bytes(std::size_t bytes) override;
  void give_back_bytes(std::size_t bytes) override { budget->give_back(bytes); }
  [[nodiscard]] std::shared_ptr<const store_settings> settings() const override {
    return known_settings.load();
  }
  [[nodiscard]] bool may_have_settings_after(std::uint64_t revision) const override {
    return settings_revision_ > revision;
  }
  [[nodiscard]] std::vector<std::uint32_t> peers_up() const override;
  void note_command(std::uint64_t client, std::string_view name) override;
  void reset_counts() override;
  [[nodiscard]] bool is_short_of_memory() const override;
  [[nodiscard]] std::uint64_t applied_batches() const override { return applied_batches_; }
  void with_blocked_clients(const std::function<void(blocked_clients&)>& use) override;
  void with_subscription_gate(const std::function<void(subscription_gate&)>& use) override {
    publishers.use(use);
  }
  [[nodiscard]] bool may_have_pending_subscriptions() const override { return publishers.has_open_tickets(); }
  [[nodiscard]] std::vector<std::string> clients_of_peers() const override {
    return named_clients.of_peers();
  }
  void count_error(std::string_view code) override;
  [[nodiscard]] std::map<std::string, std::uint64_t, std::less<>> errors() const override;
  void close_client(std::uint64_t client) override;
  [[nodiscard]] std::string hash_of_password(std::string_view password) const override;
  [[nodiscard]] std::string secret_digits(std::size_t count) const override;
  [[nodiscard]] std::optional<duration> login_turn(const client_record& client) override;
  void note_denial(denied_attempt what) override;
  [[nodiscard]] std::vector<denied_attempt> denials() const override;
  void forget_denials() override;
  void note_needless_password() override;

  [[nodiscard]] std::size_t receptions_of(std::string_view channel, bool is_sharded) const override;
  void update_subscriptions(const client_record& client, subscription_kind kind,
                            arguments_view names) override;
  [[nodiscard]] bool has_room_for_subscriptions() const override;
  [[nodiscard]] std::size_t subscribers_of(subscription_kind kind, std::string_view name) const override;
  [[nodiscard]] std::vector<std::string> subscribed_names(subscription_kind kind) const override;

  [[nodiscard]] bool is_monitored() const override { return monitors_.any(); }
  void show_to_monitors(std::string_view line) override;
  [[nodiscard]] std::string take_shown(std::uint64_t client) override { return monitors_.take(client); }

  /// Closes the subscribers and monitors that these allow no more.
  void take_settings(const std::shared_ptr<const store_settings>& told);
  void deliver(const published_messages& all);

  /// Of the machine, as it has told them last.
  void set_totals(const machine_totals& told);
  [[nodiscard]] machine_totals totals() const;
  /// For the rate that INFO tells. Called every now and then, by one thread.
  void sample_commands(instant now);

  const front_options options;
  const instant started;
  const std::size_t connections_max;  ///< as in the options, or fewer: what open files allow
  const std::shared_ptr<byte_budget> budget;
  const caf::actor sessions;  ///< router over the session workers that are there
  std::atomic<std::uint16_t> port;
  std::atomic<std::shared_ptr<const client_listener>> listener;
  mutable cluster_subscribers all_subscribers{
      options, [this](std::uint64_t client) { tell_its_session(client, client_change::is_counted); }};

  mutable cluster_clients named_clients{options};
  shared_gate publishers{[this](std::uint64_t client) { tell_its_session(client, client_change::is_woken); }};
  traffic_meter traffic{started};
  std::atomic<bool> draining{false};  // open connections end once they are answered, new ones at once
  std::atomic<std::uint64_t> life{0}, hits{0}, misses{0};  // of the machine
  std::atomic<std::shared_ptr<const store_settings>> known_settings{std::make_shared<const store_settings>()};

 private:
  [[nodiscard]] std::vector<caf::actor> living_sessions() const;
  void tell_its_session(std::uint64_t client, client_change what) const;
  void count_subscriptions(const client_record& client, bool is_added);

  mutable std::mutex mutex_;
  std::unordered_map<std::uint64_t, client_record> clients_;
  std::set<std::uint64_t> subscribers_;  ///< among them; also those that monitor
  monitors monitors_{budget, options.output_bytes_max};
  std::uint64_t last_client_ = 0;
  std::vector<caf::weak_actor_ptr> workers_;
  std::weak_ptr<tcp_server> server_;
  std::atomic<std::uint64_t> accepted_{0}, refused_{0}, commands_{0}, commands_at_reset_{0}, sampled_{0};
  std::atomic<std::uint64_t> settings_revision_{0};
  std::atomic<std::uint64_t> applied_batches_{0};
  std::mutex blocked_mutex_;
  blocked_clients blocked_;
  auth_throttle door_;
  std::atomic<bool> has_told_of_password_{false};
  mutable std::mutex totals_mutex_;
  machine_totals totals_, totals_at_reset_;
  std::map<std::string, std::uint64_t, std::less<>> errors_;
};

}  // namespace bulwark::kv
