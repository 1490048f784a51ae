// SPDX-License-Identifier: BSD-3-Clause
#include "policy_directory.hpp"

#include <caf/all.hpp>
#include <map>
#include <mutex>

#include "bulwark/actors/error_marks.hpp"

namespace bulwark::policy_actors {

namespace {

struct listed_policy {
  call_policy definition;
  caf::actor_addr ref;
};

struct policy_directory {
  /// It is never destroyed, because actors may still run while the process exits.
  static policy_directory& instance() {
    static auto& directory = *new policy_directory;
    return directory;
  }

  std::mutex mutex;
  std::map<std::pair<const caf::actor_system*, std::string>, listed_policy> refs;
  std::function<caf::actor(const std::string&)> find_in_parent;
};

}  // namespace

void register_policy(const call_policy& policy, const caf::actor& ref) {
  auto& directory = policy_directory::instance();
  {
    const std::lock_guard guard{directory.mutex};
    directory.refs[{&ref->home_system(), policy.name()}] = {policy, ref.address()};
  }
  ref->attach_functor([&directory, closed = ref->ctrl()] {
    const std::lock_guard guard{directory.mutex};
    std::erase_if(directory.refs, [closed](const auto& entry) {
      return caf::actor_cast<caf::actor_control_block*>(entry.second.ref) == closed;
    });
  });
}

caf::expected<caf::actor> find_policy(caf::actor_system& system, const std::string& name,
                                      const policy_options* expected) {
  auto& directory = policy_directory::instance();
  const std::lock_guard guard{directory.mutex};
  if (const auto found = directory.refs.find({&system, name}); found != directory.refs.end()) {
    if (expected && *expected != found->second.definition.options())
      return bulwark::detail::internal_error(
          "the policy \"" + name + "\" has other options than the one in call_policies(); define it once");
    if (auto ref = caf::actor_cast<caf::actor>(found->second.ref)) return {std::move(ref)};
  }
  if (directory.find_in_parent) return directory.find_in_parent(name);
  return bulwark::detail::internal_error("the policy \"" + name +
                                         "\" does not run; list it in the part call_policies()");
}

void find_policies_with(std::function<caf::actor(const std::string& name)> find) {
  auto& directory = policy_directory::instance();
  const std::lock_guard guard{directory.mutex};
  directory.find_in_parent = std::move(find);
}

}  // namespace bulwark::policy_actors
