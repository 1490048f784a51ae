// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/cluster_version.hpp"

#include <algorithm>
#include <map>
#include <mutex>
#include <vector>

#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/inherited_version.hpp"
#include "bulwark/consensus/member_board.hpp"
#include "bulwark/consensus/replicated_forms.hpp"

namespace bulwark::consensus {

namespace {

struct followed_boards {
  std::mutex mutex;
  std::vector<std::weak_ptr<const std::shared_ptr<const member_board>>> boards;
  std::uint32_t version_without_board = newest_cluster_version;
};

struct held_back_layouts {
  std::mutex mutex;
  std::map<std::string, std::string> by_own_text;
};

/// The layouts belong to the program, so simulated nodes share them.
held_back_layouts& all_held_back_layouts() {
  static auto& layouts = *new held_back_layouts;
  return layouts;
}

}  // namespace

std::uint32_t cluster_version() {
  auto& followed = process_local<followed_boards>();
  const std::lock_guard guard{followed.mutex};
  std::optional<std::uint32_t> version;
  for (const auto& entry : followed.boards)
    if (const auto board = entry.lock()) version = std::max(version.value_or(0), (*board)->cluster_version());
  return version.value_or(followed.version_without_board);
}

void inherit_cluster_version(std::uint32_t version) {
  auto& followed = process_local<followed_boards>();
  const std::lock_guard guard{followed.mutex};
  followed.version_without_board = version;
}

std::shared_ptr<const void> follow_cluster_version(std::shared_ptr<const member_board> board) {
  auto handle = std::make_shared<const std::shared_ptr<const member_board>>(std::move(board));
  auto& followed = process_local<followed_boards>();
  const std::lock_guard guard{followed.mutex};
  std::erase_if(followed.boards, [](const auto& entry) { return entry.expired(); });
  followed.boards.push_back(handle);
  return handle;
}

void hold_back_layouts(const state_forms& own, std::string_view earlier) {
  auto& layouts = all_held_back_layouts();
  const std::lock_guard guard{layouts.mutex};
  layouts.by_own_text.try_emplace(own.text(), earlier);
}

state_forms earlier_layouts_of(const state_forms& own) {
  auto& layouts = all_held_back_layouts();
  const std::lock_guard guard{layouts.mutex};
  const auto found = layouts.by_own_text.find(own.text());
  return found == layouts.by_own_text.end() ? state_forms{} : state_forms{found->second};
}

}  // namespace bulwark::consensus
