// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "bulwark/cluster/control_client.hpp"

namespace bulwark::cluster {

/// Asks the nodes now and then who leads, and tells when that changes. What is told is for people, so it may
/// be late by a round; nothing else depends on it.
///
/// Owner: one event loop; not thread-safe. It must outlive the loop's run.
class leader_watch {
 public:
  /// Empty if nobody leads.
  using handler = std::function<void(const std::string& leader, const std::string& ballot)>;

  /// What a node says is wrong with it.
  struct problem {
    std::string node;
    std::string about;
    std::string text;
  };

  /// `looked` is called after each look that found no leader.
  leader_watch(boost::asio::io_context& io, std::vector<std::filesystem::path> nodes, handler changed,
               std::function<void()> looked);

  void start() { next_round(); }
  void stop();

  const std::string& leader() const noexcept { return leader_; }

  /// As of the last look.
  const std::vector<problem>& problems() const noexcept { return problems_; }

  /// Whether these nodes are enough to elect one of them; true as long as no node has told who votes.
  bool may_elect(const std::set<std::string>& nodes) const;

 private:
  struct round;
  /// Who votes, as of the latest slot that a node knows of.
  struct group {
    std::uint64_t configured = 0;
    std::vector<std::string> voters;
    std::uint64_t needed = 0;  ///< votes that a leader must be able to count on
  };
  void take(const control_answer& answer, round& results);
  void next_round();
  void judge(const round& results);

  static constexpr std::chrono::milliseconds answer_time{400};
  static constexpr std::chrono::milliseconds pause_known{500};  ///< between rounds
  static constexpr std::chrono::milliseconds pause_unknown{50};

  boost::asio::io_context& io_;
  std::vector<std::filesystem::path> nodes_;
  handler changed_;
  std::function<void()> looked_;
  group group_;
  boost::asio::steady_timer timer_;
  std::string leader_;
  std::vector<problem> problems_;
  bool stopped_ = false;
};

}  // namespace bulwark::cluster
