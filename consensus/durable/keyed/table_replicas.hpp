// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <string>

#include "bulwark/consensus/replicated_keys.hpp"

namespace bulwark::consensus::keys {

struct shared_table;

/// Lets the key hosts of this process read a replica's table, which is a
/// replicated_machine<replicated_table>.
[[nodiscard]] std::unique_ptr<state_machine> share_with_hosts(std::string name,
                                                              std::unique_ptr<state_machine> machine);

/// Reads rows for one host from this process's replica of its table, in the caller's thread.
class replica_reader {
 public:
  explicit replica_reader(std::string table) : name_{std::move(table)} {}

  /// Returns an empty reply if no replica knows the host, or if it is busy for long.
  [[nodiscard]] found_rows read(const read_rows& query);

 private:
  const std::string name_;
  std::shared_ptr<shared_table> last_used_;
};

}  // namespace bulwark::consensus::keys
