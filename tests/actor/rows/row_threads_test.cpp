// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>
#include <thread>

#include "bulwark/consensus/file_log_store.hpp"
#include "replica_group.hpp"
#include "storage/rocks_engine.hpp"
#include "workload_machine.hpp"

namespace bulwark::consensus::rows::workload {

// Goal: what the simulation shows also holds with threads, log files and RocksDB.
// Method: three replicas in one real actor system, which are killed and started again at once.
namespace {

using namespace std::chrono_literals;

class row_threads : public testing::Test {
 protected:
  row_threads() {
    add_consensus_messages(config_);
    system_.emplace(config_);
    for (const auto id : ids) start(id);
  }
  ~row_threads() override {
    for (const auto id : ids) kill(id);
    for (const auto& link : links_) caf::anon_send_exit(link, caf::exit_reason::kill);
    links_.clear();
    system_.reset();
  }

  void start(std::uint32_t id) {
    const std::lock_guard guard{mutex_};
    auto& node = nodes_[id];
    const file_log_options files{.directory = home_.path / std::to_string(id),
                                 .cluster = "test",
                                 .node = node_id{id},
                                 .segment_bytes = 64u << 10};
    node.log = spawn_log_store(*system_, {.open = [files] { return std::make_unique<file_log_store>(files); },
                                          .on_ready = {},
                                          .in_use = node.in_use});
    const auto link = [this](caf::event_based_actor* /*self*/, std::uint32_t sender) -> caf::behavior {
      return {[this, sender](peer_packet& packet) {
        if (const auto peer = replica_of(packet.peer))
          caf::anon_send(peer, peer_packet{sender, packet.channel, std::move(packet.bytes)});
      }};
    };
    links_.push_back(system_->spawn(link, id));
    replica_actor_options options;
    options.core.group = group_id{1};
    options.core.self = node_id{id};
    options.core.snapshot_entries = 40;
    options.core.learn_bytes = 500;
    for (const auto member : ids) {
      options.core.members.push_back(node_id{member});
      if (member != id) options.links[node_id{member}] = links_.back();
    }
    options.log = node.log;
    const row_settings settings{
        {engine_, &system_files(), files.directory / "rows", "test"}, budget_, {.idle_max = 2s}};
    options.machine = [settings] { return make_row_machine(settings, workload_machine::make); };
    node.replica = spawn_replica(*system_, std::move(options));
  }

  void kill(std::uint32_t id) {
    const std::lock_guard guard{mutex_};
    for (auto* actor : {&nodes_[id].replica, &nodes_[id].log})
      caf::anon_send_exit(std::exchange(*actor, {}), caf::exit_reason::kill);
  }

  /// Repeats the request until its reply is accepted.
  template <class Reply, class Request, class Accepts>
  Reply ask_until(std::uint32_t id, const Request& request, const Accepts& accepts) {
    caf::scoped_actor self{*system_};
    for (int attempt = 0; attempt < 1000; ++attempt) {
      std::optional<Reply> reply;
      self->request(replica_of(id), 60s, request)
          .receive([&](Reply& found) { reply = found; }, [](const caf::error&) {});
      if (reply && accepts(*reply)) return *reply;
      std::this_thread::sleep_for(50ms);
    }
    throw std::runtime_error{"node " + std::to_string(id) + " gives no acceptable reply"};
  }
  std::uint64_t run(std::uint32_t id, request_kind kind) {
    const auto is_done = [](const submit_result& result) { return result.outcome == test::done; };
    return std::stoull(
        ask_until<submit_result>(id, submit{static_cast<std::uint8_t>(kind), "step"}, is_done).reply);
  }
  [[nodiscard]] bool has_truncated_log(std::uint32_t id) const {
    return std::filesystem::exists(home_.path / std::to_string(id) / "beginning");
  }
  [[nodiscard]] bool has_received_rows(std::uint32_t id) const {
    return std::filesystem::exists(home_.path / std::to_string(id) / "rows/b");
  }

  static constexpr std::array<std::uint32_t, 3> ids{1, 2, 3};

 private:
  struct running_node {
    caf::actor log, replica;
    std::shared_ptr<std::mutex> in_use = std::make_shared<std::mutex>();
  };

  caf::actor replica_of(std::uint32_t id) {
    const std::lock_guard guard{mutex_};
    return nodes_.at(id).replica;
  }

  scratch_folder home_;
  const std::shared_ptr<row_engine> engine_ = make_rocks_engine({});
  const std::shared_ptr<change_budget> budget_ = std::make_shared<change_budget>(1u << 20);
  caf::actor_system_config config_;
  std::mutex mutex_;
  std::map<std::uint32_t, running_node> nodes_{{1, {}}, {2, {}}, {3, {}}};
  std::vector<caf::actor> links_;
  std::optional<caf::actor_system> system_;
};

TEST_F(row_threads, a_replica_catches_up_by_a_transfer_and_all_survive_being_killed) {
  std::uint64_t steps = 0;
  const auto write_and_read = [&](int count) {
    for (; count > 0; --count) {
      steps = run(1, request_kind::write);
      EXPECT_GE(run(2, request_kind::read), steps);
    }
  };
  const auto await_agreement = [&] {
    const auto hash_of = [&](std::uint32_t id) {
      return ask_until<replica_state>(id, get_state{}, std::mem_fn(&replica_state::found)).hash;
    };
    ask_until<replica_state>(3, get_state{}, [&](const replica_state& own) {
      return own.hash == hash_of(1) && own.hash == hash_of(2);
    });
  };
  kill(3);
  // The second snapshot truncates the log.
  while (!has_truncated_log(1) || !has_truncated_log(2)) write_and_read(100);
  start(3);
  await_agreement();
  EXPECT_TRUE(has_received_rows(3));
  for (int round = 0; round < 3; ++round) {
    write_and_read(41);
    for (const auto id : ids) kill(id);
    for (const auto id : ids) start(id);
    EXPECT_GE(run(3, request_kind::read), steps);
  }
  await_agreement();
}

}  // namespace

}  // namespace bulwark::consensus::rows::workload
