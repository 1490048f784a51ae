// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>

#include "core/keys/host_core.hpp"
#include "key_model.hpp"

namespace bulwark::consensus::keys::simulation {

class key_world;

/// Says what the handler of a request does.
struct handler_script {
  std::string appends{};   ///< A handler without this mark only reads.
  std::string sends_to{};  ///< The mark's echo goes to this key through the outbox.
  bool reminds = false;    ///< A reminder appends the mark's echo.
};

struct simulated_request final : key_request {
  /// `shown` is the log that the handler has seen, and is null if that has failed.
  using callback = std::function<void(const key_reply& answer, const key_log* shown)>;

  handler_script script;
  callback on_reply;  ///< A reminder has none.
  key_log at_arrival;
  std::optional<key_log> shown;
};

/// Runs a real host_core with simulated actors, which may be slow, fail or crash.
class simulated_host final : private host_effects {
 public:
  simulated_host(key_world& world, std::uint64_t id);

  void receive(std::unique_ptr<simulated_request> request);
  void freeze(duration length);
  /// Its exchanges and their replies wait for this long.
  void cut_off(duration length);
  void leave();
  void crash();

  [[nodiscard]] bool is_alive() const { return is_alive_; }
  [[nodiscard]] bool has_active(const std::string& key) { return is_alive_ && core_.find(key); }

 private:
  struct simulated_actor {
    std::string key;
    key_log log;
    instant busy_until{};
    bool is_exiting = false;
  };
  using actor_ptr = std::shared_ptr<simulated_actor>;

  /// Runs an event in the host, once that is not frozen.
  void post(duration delay, const std::function<void()>& event);
  void tick();
  void read(row_source source);
  [[nodiscard]] cached_rows read_cache(read_rows query);
  void read_disk();
  void flush();
  void on_view(view table);
  [[nodiscard]] duration link_delay();
  [[nodiscard]] turn_result run_script(const handler_script& script, simulated_actor& actor);
  /// Returns whether the table has taken this host's keys before the end of its lease.
  [[nodiscard]] bool is_preempted() const;
  void require_ownership(const std::string& key) const;

  std::int64_t time_of_day_ms() const override;
  std::string_view memory_problem() const override { return {}; }
  key_request_ptr make_request() override { return std::make_unique<simulated_request>(); }
  void reply(const key_request& request, const key_reply& answer) override;
  void reroute(key_request_ptr request) override;
  bool run_handler(key_request& request, std::any& handle, const kept_key& record,
                   std::uint64_t token) override;
  void kill_actor(const std::any& handle) override;
  void transmit(const std::string& key, const std::vector<outgoing>& entries, bool is_suspect) override;
  void ask_arbiter(const std::string& key, const attempt_id& attempt) override;
  void find_unfinished_keys(migration::shard_mask shards) override;
  // The simulated handlers call no keys, and nothing is traced or logged.
  void find_stale_keys(std::uint64_t, const key_data::check_rows&) override {}
  void read_elements(std::uint64_t, const key_data::read_elements&, duration) override {}
  void find_owners(const std::string&, std::uint64_t, const std::vector<std::string>&, duration) override {}
  void send_probe(key_control::deadlock_probe) override {}
  void trace(key_request&, std::string_view, std::string_view) override {}
  void log_suspect(const std::string&) override {}
  void log_failure(const key_request&, const key_reply&, duration) override {}

  key_world& world_;
  holder identity_;
  host_core core_;
  silence_watch others_;
  std::vector<holder> preempted_;
  std::set<std::string> keys_with_actors_;
  instant sent_at_{}, frozen_until_{}, cut_off_until_{};
  bool is_exchanging_ = false, is_leaving_ = false, is_alive_ = true;
};

}  // namespace bulwark::consensus::keys::simulation
