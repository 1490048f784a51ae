// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <map>
#include <mutex>

#include "bulwark/consensus/job_kind.hpp"

namespace bulwark {
namespace {

struct job_kind_history {
  std::mutex mutex;
  std::map<std::string, std::vector<std::string>> former_names;
};

/// It is never destroyed, because threads may still use it while the process exits.
job_kind_history& renamed_kinds() {
  static auto& history = *new job_kind_history;
  return history;
}

}  // namespace

void detail::note_former_job_kinds(const std::string& kind, std::vector<std::string> former_names) {
  std::erase(former_names, kind);
  const std::lock_guard guard{renamed_kinds().mutex};
  renamed_kinds().former_names[kind] = std::move(former_names);
}

std::vector<std::string> detail::former_job_kinds(const std::string& kind) {
  const std::lock_guard guard{renamed_kinds().mutex};
  if (!renamed_kinds().former_names.contains(kind)) return {};
  return renamed_kinds().former_names.at(kind);
}

bool detail::is_job_of_kind(const std::string& stored_kind, const std::string& kind) {
  return stored_kind == kind || std::ranges::contains(former_job_kinds(kind), stored_kind);
}

}  // namespace bulwark
