// SPDX-License-Identifier: BSD-3-Clause
#include "vote_warning.hpp"

#include <chrono>
#include <utility>

#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/spdlog.hpp"

namespace bulwark::consensus {
namespace {

/// Nodes that start together, and a leader that takes a disk in, need a moment.
constexpr duration patience = std::chrono::seconds{2};

std::string names(const std::vector<node_id>& nodes) {
  std::string all;
  for (const auto one : nodes) all += (all.empty() ? "" : ", ") + to_string(one);
  return all;
}

}  // namespace

vote_warning::vote_warning(node_id self, group_id group)
    : node_{to_string(self)}, of_group_{group == group_id{} ? "" : "-" + std::to_string(number(group))} {}

vote_warning::~vote_warning() { take_back(); }

bool vote_warning::take_back() {
  return !told_.empty() && process_warnings().clear(std::exchange(told_, {}));
}

void vote_warning::look(const replica_status& status, instant now) {
  if (status.disk == disk_vote::given) {
    since_.reset();
    if (take_back()) spdlog::info("replica {}: votes with its disk", node_);
    return;
  }
  if (!since_) since_ = now;
  if (now - *since_ < patience) return;
  if (status.disk == disk_vote::founding)
    return tell(
        "new-disk",
        node_ + " is new and does not vote yet: a group begins once all its voters have been there, and " +
            names(status.awaited) + " has not",
        true);
  if (status.leader != ballot{})
    return tell(
        "lost-disk",
        node_ +
            " lost its data, or another disk votes in its place: it learns what the group agreed on, and "
            "votes again once the leader takes it in",
        false);
  tell("lost-disk",
       node_ +
           " lost its data and does not vote, as acknowledged writes could be lost. It recovers by itself "
           "once most "
           "voters are up with their data. If they are lost for good, save the state of a node that still "
           "has it "
           "(`bulwark snapshot save FILE --from NODE`) and begin a new cluster with that (`bulwark up "
           "--restore FILE --dir NEW` on one machine, `bulwark create NAME --restore FILE --data NEW` for "
           "several)",
       true);
}

void vote_warning::tell(const char* about, std::string text, bool is_problem) {
  if (told_ != about + of_group_) take_back();
  told_ = about + of_group_;
  if (process_warnings().warn({.about = told_,
                               .level = is_problem ? warning_level::problem : warning_level::note,
                               .text = text,
                               .bars = warning_bar::voting}))
    spdlog::warn("{}", text);
}

}  // namespace bulwark::consensus
