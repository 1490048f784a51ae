// SPDX-License-Identifier: BSD-3-Clause
#include "vote_warning.hpp"

#include <chrono>
#include <utility>

#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/spdlog.hpp"

namespace bulwark::consensus {
namespace {

/// The warning is delayed because nodes need a moment to start together, as does a leader to admit a disk.
constexpr duration vote_warning_delay = std::chrono::seconds{2};

std::string join_node_names(const std::vector<node_id>& nodes) {
  std::string joined;
  for (const auto node : nodes) joined += (joined.empty() ? "" : ", ") + to_string(node);
  return joined;
}

}  // namespace

vote_warning::vote_warning(node_id self, group_id group)
    : node_{to_string(self)}, group_suffix_{group == group_id{} ? "" : "-" + std::to_string(number(group))} {}

vote_warning::~vote_warning() { clear(); }

bool vote_warning::clear() {
  return !active_key_.empty() && process_warnings().clear(std::exchange(active_key_, {}));
}

void vote_warning::update(const replica_status& status, instant now) {
  if (status.disk == disk_vote::given) {
    blocked_since_.reset();
    if (clear()) spdlog::info("replica {}: its disk is admitted, so it votes", node_);
    return;
  }
  if (!blocked_since_) blocked_since_ = now;
  if (now - *blocked_since_ < vote_warning_delay) return;
  if (status.disk == disk_vote::founding)
    return show("new-disk",
                node_ + " is new and does not vote yet: the first start needs all voters; waiting for " +
                    join_node_names(status.awaited),
                true);
  if (status.leader != ballot{})
    return show("lost-disk",
                node_ +
                    " lost its data, or another disk is registered for this node: it is catching up, and "
                    "votes again once the leader has admitted it",
                false);
  show("lost-disk",
       node_ +
           " lost its data and does not vote, because acknowledged writes could be lost. It recovers "
           "automatically once a majority of voters is up with their data. If they are permanently lost, "
           "save the state of a node that still has it (`bulwark snapshot save FILE --from NODE`) and "
           "restore it into a new cluster (`bulwark up --restore FILE --dir NEW` on one machine, `bulwark "
           "create NAME --restore FILE --data NEW` for several)",
       true);
}

void vote_warning::show(const char* key_prefix, std::string text, bool is_problem) {
  if (active_key_ != key_prefix + group_suffix_) clear();
  active_key_ = key_prefix + group_suffix_;
  if (process_warnings().warn({.about = active_key_,
                               .level = is_problem ? warning_level::problem : warning_level::note,
                               .text = text,
                               .bars = warning_bar::voting}))
    spdlog::warn("{}", text);
}

}  // namespace bulwark::consensus
