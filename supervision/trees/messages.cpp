// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/messages.hpp"

#include <caf/all.hpp>

#include "bulwark/actors/error_names.hpp"

namespace bulwark {

namespace {

/// Counts the nodes with this id below `node` and remembers the path of the last one.
std::size_t count_matches(const tree_node& node, const std::string& id, const std::string& base,
                          std::string& path) {
  std::size_t found = 0;
  for (const auto& below : node.children) {
    const auto here = base.empty() ? below.id : base + '/' + below.id;
    if (below.id == id) {
      ++found;
      path = here;
    }
    found += count_matches(below, id, here, path);
  }
  return found;
}

}  // namespace

std::string find_path(const tree_node& root, const std::string& id) {
  std::string path;
  return count_matches(root, id, {}, path) == 1 ? path : std::string{};
}

std::string to_string(supervision_error error) {
  switch (error) {
    case supervision_error::none: return "none";
    case supervision_error::invalid_spec: return "invalid_spec";
    case supervision_error::not_found: return "not_found";
    case supervision_error::already_started: return "already_started";
    case supervision_error::already_present: return "already_present";
    case supervision_error::running: return "running";
    case supervision_error::restarting: return "restarting";
    case supervision_error::ending: return "ending";
    case supervision_error::simple_one_for_one: return "simple_one_for_one";
    case supervision_error::start_failed: return "start_failed";
    case supervision_error::gave_up: return "gave_up";
  }
  return "unknown";
}

namespace {

std::string meaning_of_error(std::uint8_t code) {
  switch (static_cast<supervision_error>(code)) {
    case supervision_error::none: break;
    case supervision_error::invalid_spec:
      return "the child specification or the supervisor flags are invalid";
    case supervision_error::not_found: return "the supervisor has nothing of that name";
    case supervision_error::already_started: return "a child of that name is already running";
    case supervision_error::already_present:
      return "there is a child of that name, which does not run; restart it, or delete it first";
    case supervision_error::running: return "the child has to be terminated first";
    case supervision_error::restarting:
      return "the child is about to be started; terminate it first to do something else";
    case supervision_error::ending: return "the supervisor is shutting down";
    case supervision_error::simple_one_for_one:
      return "the operation is not supported by this kind of supervisor (pool or non-pool)";
    case supervision_error::start_failed: return "the child did not come up";
    case supervision_error::gave_up: return "its children failed too often";
  }
  return {};
}

}  // namespace

void add_supervision_messages(caf::actor_system_config& config) {
  describe_errors(
      config, category_of<supervision_error>,
      [](std::uint8_t code) { return to_string(static_cast<supervision_error>(code)); }, meaning_of_error);
  add_messages<caf::id_block::bulwark_supervision>(config);
}

}  // namespace bulwark

BULWARK_DEFINE_BLOCK(bulwark_supervision)
