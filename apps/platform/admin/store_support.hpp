// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <functional>
#include <memory>
#include <string>

#include "bulwark/consensus/core/state_machine.hpp"

namespace bulwark::consensus {
class member_board;
}

namespace bulwark::cluster {

struct restore_request;

/// Describes the program's key-value store to the commands, so that they do not depend on its code.
struct store_support {
  /// Is true if the nodes run the store and serve Redis clients.
  bool has_store = false;
  /// Creates an empty primary state machine, as a node does. A backup is valid if this machine can restore
  /// it. Without this function, only the checksums of a backup are verified.
  std::function<std::unique_ptr<consensus::state_machine>()> make_machine{};
  /// Counts the keys in a machine that `make_machine` created. This function is optional.
  std::function<std::size_t(const consensus::state_machine&)> count_keys{};
  /// Loads a file of another product into a new primary state machine. Returns null if it does not know the
  /// format, and throws std::runtime_error if the file is invalid. This function is optional.
  std::function<std::unique_ptr<consensus::state_machine>(const std::string& file)> import_file{};
  /// Creates a primary state machine that applies commands as a node's does, for the replay of an archive.
  /// The board shows the members. Without this function, `make_machine` is used.
  std::function<std::unique_ptr<consensus::state_machine>(const std::shared_ptr<consensus::member_board>&)>
      make_replay_machine{};
  /// Replaces the revision of such a machine by a higher one. This function is optional.
  std::function<void(consensus::state_machine&, const std::function<std::uint64_t(std::uint64_t)>&)>
      raise_revision{};
  /// Writes a restore point of an archive as a backup file. It may create the folder `scratch`. Only whole
  /// programs have this function.
  std::function<void(const restore_request&, const std::string& scratch, const std::string& file)>
      extract_archive{};
};

}  // namespace bulwark::cluster
