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

/// Several state machines as one, in one log: one without a name, which gets all that is not addressed to
/// another, and others by name.
///
/// A name that this program does not declare comes from another version of it. What was saved under it is
/// kept as it is. But once a command for it is applied, this replica goes on voting and saves no snapshot: a
/// state that skipped a command would be a lie. Restarted with a program that declares the name, it begins
/// where it was right.
///
/// Saved: that of the machine without a name, if there are no others; else with theirs in front of it, see
///        saved_header.hpp: a name and a state, each with its length in front (u32), in the order of names
/// Owner: one replica_actor or a test; not thread-safe
class named_machines final : public state_machine {
 public:
  using factory = std::function<std::unique_ptr<state_machine>()>;

  /// Why no snapshot is saved, for people. Each may be left empty.
  struct observer {
    /// Called once with each name that is not declared and has got a command.
    std::function<void(const std::string& name)> unknown;
    /// Called each time that the states with names would take more than `bytes_max` in a snapshot.
    std::function<void(std::uint64_t bytes, std::uint64_t bytes_max)> too_large;
  };

  /// `unnamed` must not be saved as something that begins with 0xfd. `saved_bytes_max`: of those with names
  /// together; no more than the default can be restored.
  named_machines(std::unique_ptr<state_machine> unnamed, std::map<std::string, factory> named,
                 observer told = {}, std::uint64_t saved_bytes_max = wire_bytes_max);

  /// Answers with nothing if the name is not declared.
  bytes apply(const bytes& command) override;
  [[nodiscard]] bytes query(const bytes& question) const override;
  [[nodiscard]] std::optional<bytes> save() const override;
  [[nodiscard]] bool restore(std::string_view saved) override;
  /// Those with names go at once, the other one as it likes.
  [[nodiscard]] std::unique_ptr<state_cursor> begin_save() override;
  [[nodiscard]] std::unique_ptr<state_cursor> begin_backup() override;
  [[nodiscard]] std::unique_ptr<state_restorer> begin_restore() override;
  void stamp(bytes& command) override { unnamed_->stamp(command); }
  [[nodiscard]] bool may_take_long(std::string_view payload) const override;
  /// All that are declared do. A command for a name that is not declared changes nothing that this program
  /// serves.
  [[nodiscard]] bool understands() const override;

 private:
  struct contents {
    std::map<std::string, std::unique_ptr<state_machine>> known;
    std::map<std::string, bytes> unknown;  ///< as they were saved
  };

  [[nodiscard]] contents fresh() const;
  /// None if `saved` is nothing that save_named() gives.
  [[nodiscard]] std::optional<contents> read_named(std::string_view saved) const;
  /// None if one of them cannot be saved, or all are too large; nothing if there are none.
  [[nodiscard]] std::optional<bytes> save_named() const;

  std::unique_ptr<state_machine> unnamed_;
  std::map<std::string, factory> factories_;
  observer observer_;
  std::uint64_t saved_bytes_max_;
  std::set<std::string> told_;  ///< names that the observer knows to be unknown
  contents named_;
  bool skipped_ = false;  ///< a command, as its name is not declared
};

}  // namespace bulwark::consensus
