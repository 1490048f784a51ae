// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <memory>
#include <mutex>
#include <string>
#include <vector>

#include "bulwark/consensus/group_member.hpp"

namespace bulwark::consensus {

/// The number of messages that wait for a replica while it restarts. It is low because there may be many
/// groups.
inline constexpr std::size_t group_mail_max = 8192;

/// Lists the groups that share a log, so that their supervisor can start them again. It is thread-safe.
class group_table {
 public:
  /// Throws std::invalid_argument if the name or the ID is in use.
  void add(const std::string& name, group_id id, child group);
  void remove(const std::string& name);
  [[nodiscard]] std::vector<child> children() const;

 private:
  struct hosted {
    group_id id;
    child group;
  };

  mutable std::mutex mutex_;
  std::map<std::string, hosted> groups_;
};

/// Returns a supervisor that starts with the groups that are in the table at that time.
[[nodiscard]] child groups_child(const std::string& name, const caf::actor& ref,
                                 std::shared_ptr<const group_table> table);

}  // namespace bulwark::consensus
