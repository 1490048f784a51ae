// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/consensus/node_branches.hpp"
#include "bulwark/consensus/node_partitions.hpp"
#include "bulwark/node/application.hpp"
#include "bulwark/node/node_status.hpp"
#include "bulwark/node/options.hpp"
#include "cluster_recorder.hpp"
#include "node_runtime.hpp"
#include "world/virtual_disk.hpp"

namespace bulwark::testkit::detail {

/// All processes of a cluster share this.
struct cluster_environment {
  const test_cluster_options options;
  simulation world{options.seed};
  virtual_network network{world, options.capacity.network_bytes_per_second};
  cluster_recorder recorder{world};
  blocking_watchdog watchdog{options.blocking_timeout, options.seed};
  std::set<std::uint32_t> retiring_nodes{};  ///< This stands for the node registry.
  std::uint64_t bytes_logged = 0;
};

struct installed_release {
  application app;
  std::string type_namespace;
};

/// The part of a node that outlives its processes.
struct machine {
  std::uint32_t id = 0;
  std::vector<std::uint32_t> initial_voters{};
  installed_release release{};
  machine_clocks clocks{};
  std::shared_ptr<virtual_disk> disk{};
  duration message_time{};
  std::uint64_t boots = 0;
  std::uint64_t starts = 0;
  bool restores_backup = false;  ///< Its first process begins with test_cluster_options::backup.
};

/// One run of a node, assembled as run_program() assembles it, but without the store and the admin ports.
/// A process that has ended is frozen until the cluster is destroyed, so handles to its actors stay valid.
class node_process final : public virtual_process {
 public:
  node_process(cluster_environment& environment, const machine& host);
  ~node_process() override;

  /// Starts the supervision tree. `on_exit` is called when its root has ended.
  void start(const std::vector<std::uint32_t>& nodes, std::function<void()> on_exit);
  void set_nodes(const std::vector<std::uint32_t>& nodes);
  /// Runs the task in this process after the delay, unless the process has ended.
  void after(duration delay, std::function<void()> task);
  void freeze();

  [[nodiscard]] std::uint32_t id() const { return host_.id; }
  [[nodiscard]] node_runtime& runtime() { return *runtime_; }
  [[nodiscard]] const consensus::node_branches& branches() const { return *branches_; }
  [[nodiscard]] const consensus::node_partitions& partitions() const { return *partitions_; }

  [[nodiscard]] const node::node_options& options() const { return options_; }
  [[nodiscard]] node::node_phase phase() const { return facts_->phase; }
  void set_phase(node::node_phase phase) { facts_->phase = phase; }
  [[nodiscard]] bool has_ended() const { return has_ended_; }
  [[nodiscard]] bool is_live() const { return !has_ended_ && !is_paused && phase() == node::node_phase::up; }
  /// Returns the leader that this node follows, or 0.
  [[nodiscard]] std::uint32_t leader() const { return leader_; }
  /// Returns the time until which the process waits for its disk or its processor.
  [[nodiscard]] duration blocked_until() const { return std::max(disk_->busy_until(), computes_until_); }
  /// Runs one turn, which takes the machine's time for a message. @pre runtime().has_work()
  void run_turn();

  /// Returns the running actor at a path below the root, or null. The empty path stands for the root.
  [[nodiscard]] caf::actor find(std::string_view path) const;
  /// Lists the paths and states of all children, depth first.
  [[nodiscard]] std::vector<std::pair<std::string, std::string>> children() const;

  void on_leader_changed(std::uint32_t leader) override;
  std::string portable_type_name(std::string type) const override;

  bool is_paused = false;

 private:
  void start_tree();
  [[nodiscard]] std::shared_ptr<consensus::rows::node_storage> make_storage() const;
  void restore_backup(const std::filesystem::path& log_directory) const;

  cluster_environment& environment_;
  const machine& host_;
  const installed_release release_;
  const std::shared_ptr<virtual_disk> disk_;
  const std::shared_ptr<node::node_facts> facts_ = std::make_shared<node::node_facts>();
  node::node_options options_;
  std::optional<node_runtime> runtime_;
  std::optional<consensus::node_partitions> partitions_;
  std::optional<consensus::node_branches> branches_;
  caf::actor ready_listener_;
  caf::actor root_;
  std::uint32_t leader_ = 0;
  duration computes_until_{};
  bool has_ended_ = false;
};

}  // namespace bulwark::testkit::detail
