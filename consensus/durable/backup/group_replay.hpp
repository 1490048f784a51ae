// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/member_board.hpp"
#include "bulwark/consensus/partitioned_backup.hpp"
#include "bulwark/consensus/replicated.hpp"
#include "placement/shard_layout.hpp"
#include "storage/row_directory.hpp"

namespace bulwark::consensus {

/// Has what a replay needs of the program.
struct replay_program {
  /// Creates what node_branches_options::machine does on a node, but without effects on any node. The board
  /// shows the members as of the command that is being applied.
  std::function<std::unique_ptr<state_machine>(const std::shared_ptr<member_board>&)> make_service{};
  std::vector<replicated_state> states{};
};

/// Rebuilds the state of one group outside a node, from a base and the log after it. Call the functions in
/// the order in which they are declared.
///
/// Bounds: It needs the memory of a replica. The rows go to a new database, which the caller removes.
/// Errors: It throws log_failure.
class group_replay {
 public:
  group_replay(const replay_program& program, std::uint32_t group, const rows::row_location& scratch);
  ~group_replay();
  group_replay(const group_replay&) = delete;
  group_replay& operator=(const group_replay&) = delete;

  void load(std::string_view piece_of_base);
  void finish_loading();
  void apply(slot at, const std::vector<std::string_view>& commands);

  [[nodiscard]] bytes query(const bytes& question) const;
  /// Replaces each counter from which jobs get their fencing tokens.
  void raise_job_tokens(const std::function<std::uint64_t(std::uint64_t)>& raised);
  /// Returns the highest fencing token of any name. Only the root has names.
  [[nodiscard]] std::uint64_t last_name_token() const;
  /// Writes what state_machine::begin_backup() would give on a replica. It may be called again.
  void write_backup(const piece_sink& write);

 private:
  class replica;
  const std::unique_ptr<replica> replica_;
};

}  // namespace bulwark::consensus
