// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>

#include "core/keys/host_core.hpp"
#include "host_messages.hpp"
#include "host_status.hpp"
#include "pending_request.hpp"
#include "state_versions.hpp"
#include "table_replicas.hpp"

namespace bulwark::consensus::keys {

/// Connects a host_core to CAF. It turns the messages of keyed actors into events, and carries out the
/// effects. One host owns it, and uses it only within its own handlers.
class key_activations final : private host_effects {
 public:
  /// `on_reroute` receives the queued requests of a shard that is being released. The watchdog may be null.
  key_activations(service_actor& host, std::uint64_t holder_id, keyed_kind kind, const node_context& node,
                  std::shared_ptr<lease_watchdog> watchdog, std::function<void(pending_ptr)> on_reroute);

  /// Returns the core for an event that happens now.
  [[nodiscard]] host_core& core();
  [[nodiscard]] const host_shards& shards() const { return core_.shards(); }
  [[nodiscard]] std::vector<std::int64_t> take_near_reminders() { return core_.take_near_reminders(); }
  [[nodiscard]] bool needs_exchange() const { return core_.needs_exchange(); }
  [[nodiscard]] bool needs_read() const {
    return core_.needs_read(row_source::replica) || core_.needs_cold_read() ||
           core_.needs_read(row_source::leader);
  }
  [[nodiscard]] const keyed_kind& kind() const { return kind_; }
  /// Returns how many actors the node may keep for this service. On disk, they count towards its memory
  /// budget.
  [[nodiscard]] std::size_t awake_max() const {
    const auto* const storage = replica_.storage();
    return storage ? std::min(kind_.options.awake_max, storage->active_keys_max) : kind_.options.awake_max;
  }
  /// Returns an error if the request needs a feature that some node still lacks.
  [[nodiscard]] caf::error check_support(const pending_request& request) const;

  // These events need a translation; see host_core.
  void admit(pending_ptr request);
  void take(turn_report& report);
  void take(const key_ended& ended);
  void take(delegated_answer& late);
  /// Does the reads that the core needs. Those from the node's own replica end at once, unless they must wait
  /// for the disk.
  void read_rows_for_core(std::size_t remote_bytes_max);
  std::size_t fill(exchange& command, std::size_t bytes_max);
  void settle(view& table, instant lease_end);
  void abandon();

  /// Removes this host's table from the node's warnings and metrics.
  void withdraw_status() const { status_.withdraw(); }

 private:
  std::int64_t time_of_day_ms() const override;
  bool is_work_paused() const override;
  std::string_view memory_problem() const override;
  key_request_ptr make_request() override { return std::make_unique<pending_request>(); }
  void reply(const key_request& request, const key_reply& answer) override;
  void reroute(key_request_ptr request) override;
  bool run_handler(key_request& request, std::any& actor, const kept_key& record,
                   std::uint64_t token) override;
  void kill_actor(const std::any& actor) override;
  void transmit(const std::string& key, const std::vector<outgoing>& entries, bool is_suspect) override;
  void ask_arbiter(const std::string& key, const attempt_id& attempt) override;
  void send_probe(key_control::deadlock_probe probe) override;
  void find_unfinished_keys(migration::shard_mask shards) override { list_unfinished({.shards = shards}); }
  void find_stale_keys(std::uint64_t question, const key_data::check_rows& query) override;
  void read_elements(std::uint64_t question, const key_data::read_elements& query, duration delay) override;
  void find_owners(const std::string& key, std::uint64_t question, const std::vector<std::string>& entries,
                   duration delay) override;
  void trace(key_request& request, std::string_view phase, std::string_view reason) override;
  void log_suspect(const std::string& text) override;
  void log_failure(const key_request& turn, const key_reply& cause, duration retry_after) override;

  /// Throws schema_error.
  [[nodiscard]] caf::actor start_actor(const std::string& key, const kept_key& record, std::uint64_t token);
  /// Puts the state and the reply into the forms in which they are stored.
  [[nodiscard]] caf::error prepare_to_store(const pending_request& turn, const kept_key& before,
                                            turn_result& result);
  [[nodiscard]] caf::error note_schema_problem(const schema_error& problem);
  void read_from_disk();
  /// Starts a query after the delay, and gives its result to `event`, or nothing if it fails.
  template <class Reply, class Event>
  void query_for_core(const later<Reply>& query, duration delay, const Event& event);
  void list_unfinished(const key_listing::list_keys& query);
  /// The result of an effect may be known at once, but must not reach the core during another event.
  void defer(std::function<void()> event) { host_.send(&host_, host_task{std::move(event)}); }

  service_actor& host_;
  const keyed_kind kind_;
  const node_context& node_;
  const std::shared_ptr<lease_watchdog> watchdog_;
  const std::function<void(pending_ptr)> on_reroute_;
  const permit_ptr permit_ = std::make_shared<run_permit>(0);  ///< Tells the actors' threads of the lease.
  state_versions versions_{kind_.default_state, kind_.options.accepts_new_default};
  host_status status_{kind_, host_.id()};
  replica_reader replica_{state_name(kind_.name)};
  const caf::actor requester_;  ///< This is the sender of all messages to handlers.
  std::uint64_t last_turn_id_ = 0;
  /// Has the actor of each turn in progress, for a delegated_answer.
  std::unordered_map<std::uint64_t, caf::actor> turn_actors_;
  host_core core_;
};

}  // namespace bulwark::consensus::keys
