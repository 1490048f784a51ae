// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gmock/gmock.h>

#include "bulwark/actors/node_warnings.hpp"
#include "replica_group.hpp"
#include "simulated_disk.hpp"
#include "storage/simulated_engine.hpp"
#include "workload_machine.hpp"

namespace bulwark::consensus::rows::workload {

using namespace std::chrono_literals;

struct row_node {
  test::simulated_disk disk;
  std::optional<log_error> read_failure;
  duration delay = 1ms;
  std::shared_ptr<const row_port> port;
  std::shared_ptr<repair_pace> pace = std::make_shared<repair_pace>();
  int repairs = 0;
  bool wants_restart = false, offers_copies = true;
  std::shared_ptr<change_budget> budget = std::make_shared<change_budget>(40'000);
  std::shared_ptr<row_engine> engine = make_simulated_engine(disk, [this] {
    if (read_failure) throw log_failure{*read_failure, "block 7"};
  });
};

struct row_cluster {
  explicit row_cluster(std::size_t snapshot_entries = 25)
      : group{3, snapshot_entries, {}, [this](std::uint32_t id) { return make_machine(id); }} {}

  std::unique_ptr<state_machine> make_machine(std::uint32_t id) {
    auto& node = nodes[id];
    const auto find_peers = [this, id] {
      storage_peers peers;
      for (const auto& [peer, source] : nodes)
        if (peer != id && source.offers_copies && source.port->disk_actor())
          peers[node_id{peer}] = source.port->disk_actor();
      return peers;
    };
    const auto on_repaired = [&node] {
      ++node.repairs;
      node.wants_restart = true;
    };
    row_settings settings{.location = {node.engine, &node.disk, "/rows", "test"},
                          .budget = node.budget,
                          .simulated_delay = [&node] { return node.delay; },
                          .retained_log_bytes = [this](std::uint64_t) { return retained_log_bytes; },
                          .find_peers = find_peers,
                          .pace = node.pace,
                          .on_repaired = on_repaired,
                          .copy_page_bytes = 100};
    return make_row_machine(std::move(settings), [&node](row_access& rows) {
      node.port = rows.port();
      return workload_machine::make(rows);
    });
  }

  /// Like a supervisor, this restarts the replicas that have been repaired.
  void pass(duration time) {
    do {
      group.system().advance(std::min<duration>(time, 1s));
      for (auto& [id, node] : nodes) {
        if (!std::exchange(node.wants_restart, false)) continue;
        group.kill(id);
        group.start(id);
      }
      time -= 1s;
    } while (time > 0s);
  }
  void write(int count, const std::string& command = "step") {
    for (; count > 0; --count) {
      acknowledged = group.reply_to(group.write(leader, command));
      pass(20ms);
    }
  }
  void cut_power(std::uint32_t node, std::uint64_t seed = 1) {
    group.kill(node);
    nodes[node].disk.restore_power(seed);
  }
  /// The replica is then down.
  void damage(std::uint32_t node) {
    cut_power(node);
    for (const auto& name : nodes[node].disk.list("/rows"))
      if (name == "a" || name == "b") nodes[node].disk.put("/rows/" + name, "damaged rows");
  }
  /// The follower is then running again, and needs a snapshot.
  void leave_follower_behind() {
    write(10);
    cut_power(follower);
    write(200);
    group.start(follower);
  }
  slot log_start(std::uint32_t node) { return memory_log_store{group.medium(node)}.kept(group_id{1}); }

  /// The result gets a value when the replica exits.
  std::shared_ptr<std::string> watch_exit(std::uint32_t node) {
    auto text = std::make_shared<std::string>();
    group.replica(node)->attach_functor(
        [text](const caf::error& cause) { *text = text_of(cause).value_or("exited"); });
    return text;
  }

  template <class Reply>
  Reply ask(const caf::actor& receiver, const auto& request) {
    const auto reply = std::make_shared<Reply>();
    const auto send_request = [reply, request](caf::event_based_actor* self, const caf::actor& target) {
      self->request(target, caf::infinite, request).then([reply](const Reply& found) { *reply = found; });
    };
    group.system().get().spawn(send_request, receiver);
    pass(1s);
    return *reply;
  }
  replica_state state_of(std::uint32_t node) { return ask<replica_state>(group.replica(node), get_state{}); }

  void expect_agreement() {
    for (auto& [id, node] : nodes) node.delay = 1ms;
    pass(20s);
    const auto steps = std::stoull("0" + group.reply_to(group.read(1)));
    EXPECT_GE(steps, std::stoull(acknowledged));
    auto expected = std::to_string(steps) + bytes(200, ' ');
    for (const auto& [name, value] : rows_after(steps)) wire_writer{expected}.write(name, value);
    for (const auto& [id, node] : nodes)
      EXPECT_EQ(state_of(id).hash, snapshot_hash(expected)) << "node " << id;
  }

  std::uint64_t retained_log_bytes = 0;
  std::map<std::uint32_t, row_node> nodes;
  test::replica_group group;
  std::uint32_t leader = group.leader(), follower = leader % 3 + 1, other = follower % 3 + 1;
  std::string acknowledged = "0";
};

}  // namespace bulwark::consensus::rows::workload
