// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <map>
#include <set>
#include <string>

#include "agreement_checker.hpp"
#include "history_checker.hpp"
#include "member.hpp"
#include "shared_network.hpp"

namespace bulwark::test {

/// Runs the real replicas of one Paxos group, and checks agreement and linearizability after every step.
class checked_group final : member_observer {
 public:
  checked_group(shared_network& network, const std::vector<consensus::node_id>& founders);

  void start(const consensus::replica_options& options);
  /// Cuts the power of a replica, if it runs.
  void stop(consensus::node_id node);
  void erase(consensus::node_id node);
  void step(consensus::node_id node, consensus::event event);
  /// Submits a request at a running replica. A written value must be unique.
  void request(consensus::node_id node, consensus::request_kind kind, const std::string& value);

  /// Returns the node's replica, or null if it does not run.
  [[nodiscard]] const consensus::replica* find(consensus::node_id node) const;
  [[nodiscard]] bool leads(consensus::node_id node) const;
  /// Returns the last configuration that is chosen, whether or not any replica knows that.
  [[nodiscard]] const consensus::configuration& chosen_configuration() const;

  /// These are called in the middle of a replica's step, and must not step it.
  std::function<void(consensus::node_id, const std::string& value)> on_value = [](auto, const auto&) {};
  std::function<void()> on_reconfiguration = [] {};

  std::set<consensus::node_id> disconnected;  ///< These nodes receive no messages of this group.
  std::uint64_t succeeded = 0;
  std::uint64_t failed = 0;
  std::uint64_t transfers = 0;
  std::uint64_t installed_snapshots = 0;

 private:
  using member_action = std::function<void(member&, instant)>;

  /// Runs the action unless the replica has stopped by then.
  void schedule(member& replica, duration delay, member_action action);
  void keep_ticking(member& replica);

  void on_send(member& replica, consensus::envelope message) override;
  void on_write(member& replica, const consensus::persist&) override;
  void on_durable(member& replica, const std::vector<consensus::record>& records) override;
  void on_apply(member& replica, const consensus::apply& applied) override;
  void on_answer(member& replica, const consensus::answer& reply, instant) override;
  void on_fetch(member& replica, const consensus::fetch& range) override;
  void on_transferred(member&, const consensus::transferred& outcome) override;
  void on_members_changed(member&, const consensus::members_changed&) override {}
  void on_configured(member& replica, const consensus::configuration& group) override;
  void on_leader(member&, consensus::ballot) override {}
  void on_disk_work(member& replica, member_action action) override;
  bool disk_has_room(member&) override { return true; }
  void on_restored(member& replica, consensus::slot at, bool is_own) override;
  bool on_query(member&, member_action) override { return false; }

  shared_network& network_;
  agreement_checker agreement_;
  history_checker history_;
  std::map<consensus::node_id, member> members_;
  std::map<std::uint64_t, history_checker::operation> open_requests_;
  std::uint64_t last_request_ = 0;
};

}  // namespace bulwark::test
