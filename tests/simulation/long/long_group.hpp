// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <unordered_map>
#include <utility>
#include <vector>

#include "bulwark/actors/core/random.hpp"
#include "member.hpp"

namespace bulwark::test {

/// A simulated group for long runs. The network and the disks have no latency, so that hundreds of thousands
/// of writes and thousands of leaderships fit into a second. It checks that each request is answered once and
/// applied once, and that nothing leaks.
///
/// Messages arrive in order. A disk completes its writes once no message is in flight.
class long_group final : public member_observer {
 public:
  /// Creates `members` voters, and `spares` nodes that can join later. `change` adjusts the options at each
  /// start of a node.
  long_group(std::size_t members, std::size_t spares,
             std::function<void(consensus::replica_options&)> change);

  /// Submits a client request at the node. Returns the number of the request.
  std::uint64_t ask(std::size_t index, consensus::request_kind kind, std::string payload);
  std::uint64_t write(std::size_t index) { return ask(index, consensus::request_kind::write, next_write()); }

  void crash(std::size_t index);
  void restart(std::size_t index);
  /// Disconnects the node from all others, or reconnects it. Both sides are notified.
  void cut_off(std::size_t index, bool cut);
  void transfer_to(std::size_t index);
  /// Replaces the voter `old` by `newcomer`, and stops `old` permanently.
  consensus::change_outcome replace(std::size_t old, std::size_t newcomer);
  /// While this is on, the network keeps a duplicate of each forwarded write until release_copies().
  void keep_copies(bool on) { keeps_copies_ = on; }
  void release_copies();

  /// Runs until nothing is in flight, without advancing time.
  void settle();
  void pass(duration how_long);
  /// Advances time until all reachable nodes follow one leader. Returns false if that takes over a minute.
  bool await_leader();

  [[nodiscard]] std::optional<std::size_t> leader() const;
  /// Returns a node that is up and does not lead.
  [[nodiscard]] std::size_t follower() const;
  [[nodiscard]] const member& at(std::size_t index) const { return *members_[index]; }
  [[nodiscard]] std::size_t size() const { return members_.size(); }
  [[nodiscard]] std::uint64_t asked() const { return asked_; }
  [[nodiscard]] std::uint64_t outcomes(consensus::outcome result) const {
    return outcomes_[static_cast<std::size_t>(result)];
  }
  [[nodiscard]] std::uint64_t leaderships() const { return leaders_.size(); }
  /// Returns the number of messages sent so far. The thousandth round should need no more than the first.
  [[nodiscard]] std::uint64_t messages() const { return messages_; }

  /// Describes a violation or leak, or returns an empty string. Call it when the group is idle. Requests to
  /// crashed incarnations are ignored.
  [[nodiscard]] std::string leftovers() const;
  /// Lets all members catch up, and names one whose state differs from the leader's. Returns an empty string
  /// if there is none.
  [[nodiscard]] std::string divergence();

  void on_send(member& source, consensus::envelope packet) override;
  void on_write(member&, const consensus::persist&) override {}
  void on_durable(member&, const std::vector<consensus::record>&) override {}
  void on_apply(member& source, const consensus::apply& entry) override;
  void on_answer(member& source, const consensus::answer& response, instant now) override;
  void on_fetch(member& source, const consensus::fetch& range) override;
  void on_transferred(member&, const consensus::transferred&) override {}
  void on_members_changed(member& source, const consensus::members_changed& event) override;
  void on_configured(member&, const consensus::configuration&) override {}
  void on_leader(member& source, consensus::ballot leader) override;
  void on_disk_work(member& source, std::function<void(member&, instant)> action) override;
  bool disk_has_room(member&) override { return true; }
  void on_restored(member&, consensus::slot, bool) override {}
  bool on_query(member&, std::function<void(member&, instant)>) override { return false; }

 private:
  struct disk_work {
    std::size_t index;
    std::uint64_t life;
    std::function<void(member&, instant)> action;
  };

  std::size_t index_of(consensus::node_id id) const { return number(id) - 1; }
  std::string next_write() { return "k" + std::to_string(asked_ % 7) + " w" + std::to_string(asked_); }
  consensus::change_outcome change(consensus::change_kind kind, std::size_t node, std::size_t replacement);
  void notify_link(std::size_t observer, std::size_t peer, bool up);
  void deliver(consensus::envelope packet);

  std::size_t voters_;
  std::function<void(consensus::replica_options&)> change_;
  instant now_{std::chrono::hours{1}};
  std::vector<std::unique_ptr<member>> members_;
  std::deque<consensus::envelope> in_flight_;
  std::deque<disk_work> disk_work_;
  std::set<std::size_t> cut_off_;
  bool keeps_copies_ = false;
  std::vector<consensus::envelope> copies_;

  std::uint64_t asked_ = 0;
  std::uint64_t messages_ = 0;
  /// For each member, maps its open requests to the incarnation that received them.
  std::vector<std::unordered_map<std::uint64_t, std::uint64_t>> open_;
  std::uint64_t outcomes_[8] = {};
  std::set<consensus::ballot> leaders_;
  /// Maps each request to the slot in which it was first applied.
  std::unordered_map<std::uint64_t, consensus::slot> applied_;
  consensus::slot applied_up_to_{};
  consensus::change_outcome last_change_{};
  std::string first_violation_;
};

}  // namespace bulwark::test
