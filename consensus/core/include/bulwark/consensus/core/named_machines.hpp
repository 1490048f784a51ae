// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "bulwark/consensus/core/state_machine.hpp"
#include "bulwark/consensus/core/wire.hpp"

namespace bulwark::consensus {

/// The payload of a request to the machine of this name in named_machines. `name`: at most 255 bytes. It
/// begins with eight bytes that no request to the machine without a name begins with, see group_request().
[[nodiscard]] bytes addressed_to(std::string_view name, std::string_view payload);

/// The payload of a command that deletes the state of this name. A program that declares it starts it empty.
[[nodiscard]] bytes drop_state_command(std::string_view name);

class named_machines;
class unclaimed_state;

/// Lets the states of named_machines keep data outside their snapshots. Each function may be empty.
struct state_hooks {
  /// Returns a machine for a name that the program does not declare, or null. Such a state still counts as
  /// unclaimed, but its commands are applied instead of kept.
  std::function<std::unique_ptr<state_machine>(const std::string& name)> adopt{};
  /// Gets each named machine before its first use.
  std::function<void(state_machine&)> on_created{};
  /// Gets a named machine while the command that deletes its state is applied.
  std::function<void(state_machine&)> on_dropped{};
  /// Gets the owner of the machines, so that an outer machine can change several of them in one command.
  std::function<void(named_machines&)> on_constructed{};
};

/// Several state machines as one, in one log: one without a name, which gets all that is not addressed to
/// another, and others by name.
///
/// A name that this program does not declare comes from another version of it. What was saved under it is
/// kept as it is, and so are the commands for it, up to a limit. Beyond that, this replica goes on voting and
/// saves no snapshot: a state that skipped a command would be a lie. Restarted with a program that declares
/// the name, it begins where it was right.
///
/// Saved: that of the machine without a name, if there are no others; else with theirs in front of it, see
///        saved_header.hpp: a name and a state, each with its length in front (u32), in the order of names
/// Owner: one replica_actor or a test; not thread-safe
class named_machines final : public state_machine {
 public:
  using factory = std::function<std::unique_ptr<state_machine>()>;

  enum class claim_status { unclaimed, blocks_snapshots, gone };
  /// Is called when a state becomes unclaimed, exceeds the limit for its commands, or is gone.
  using claim_observer = std::function<void(const std::string& name, claim_status status)>;

  /// Why no snapshot is saved, for people. Each may be left empty.
  struct observer {
    /// Called once with each name that is not declared and has got a command.
    std::function<void(const std::string& name)> unknown;
    /// Called each time that the states with names would take more than `bytes_max` in a snapshot.
    std::function<void(std::uint64_t bytes, std::uint64_t bytes_max)> too_large;
  };

  /// `unnamed` must not be saved as something that begins with 0xfd. `saved_bytes_max`: of those with names
  /// that are saved in one piece, together. An unclaimed state keeps `backlog_bytes_max` of commands, and
  /// twice its saved size; with 0 it keeps none.
  named_machines(std::unique_ptr<state_machine> unnamed, std::map<std::string, factory> named,
                 observer told = {}, std::uint64_t saved_bytes_max = wire_bytes_max,
                 std::uint64_t backlog_bytes_max = 0, claim_observer claim_changed = {},
                 state_hooks hooks = {});

  /// Answers with nothing if the name is not declared.
  bytes apply(const bytes& command) override;
  [[nodiscard]] bytes query(const bytes& question) const override;
  [[nodiscard]] std::optional<bytes> save() const override;
  [[nodiscard]] bool restore(std::string_view saved) override;
  [[nodiscard]] std::unique_ptr<state_cursor> begin_save() override;
  [[nodiscard]] std::unique_ptr<state_cursor> begin_backup() override;
  /// Leaves out unclaimed states, because each replica has them as of its own last snapshot.
  [[nodiscard]] std::unique_ptr<state_cursor> begin_comparison() override;
  [[nodiscard]] std::unique_ptr<state_restorer> begin_restore() override;
  void stamp(bytes& command) override { unnamed_->stamp(command); }
  [[nodiscard]] bool may_take_long(std::string_view payload) const override;
  /// All that are declared do. A command for a name that is not declared changes nothing that this program
  /// serves.
  [[nodiscard]] bool understands() const override;

  /// Has the states that are declared or adopted. The result is valid until the next command or restore.
  [[nodiscard]] const std::map<std::string, std::shared_ptr<state_machine>>& machines() const {
    return named_.known;
  }

 private:
  struct contents {
    std::map<std::string, std::shared_ptr<state_machine>> known;
    std::map<std::string, std::shared_ptr<unclaimed_state>> unknown;  ///< Null if a command was skipped.
    std::set<std::string> adopted;  ///< These are in `known`, although they are not declared.
  };

  [[nodiscard]] contents fresh() const;
  state_machine& add(contents& target, const std::string& name, std::unique_ptr<state_machine> machine) const;
  /// Adopts the state if that is possible. Returns null if it has no machine.
  [[nodiscard]] state_machine* find_or_adopt(contents& target, const std::string& name) const;
  [[nodiscard]] std::unique_ptr<state_restorer> restore_state(contents& target,
                                                              const std::string& name) const;
  void report_unclaimed(claim_status status) const;
  void replace_contents(contents next);
  void keep_unclaimed(const std::string& name, std::string_view command);
  void drop(const std::string& name);
  void report(const std::string& name, claim_status status) const;
  /// Gives the named states, and then `rest`. Returns null if any of them cannot be saved.
  [[nodiscard]] std::unique_ptr<state_cursor> save_before(std::unique_ptr<state_cursor> rest,
                                                          bool with_unclaimed = true) const;

  std::unique_ptr<state_machine> unnamed_;
  std::map<std::string, factory> factories_;
  observer observer_;
  std::uint64_t saved_bytes_max_;
  std::uint64_t backlog_bytes_max_;
  claim_observer claim_changed_;
  state_hooks hooks_;
  std::set<std::string> told_;  ///< names that the observer knows to be unknown
  contents named_;
};

}  // namespace bulwark::consensus
