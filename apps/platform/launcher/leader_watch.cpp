// SPDX-License-Identifier: BSD-3-Clause
#include "leader_watch.hpp"

#include <algorithm>
#include <utility>

#include "admin/json_fields.hpp"
#include "admin/warnings_in.hpp"
#include "bulwark/cluster/control_socket.hpp"

namespace bulwark::cluster {

/// The answers of one round.
struct leader_watch::round {
  struct claim {
    std::string leader;
    std::string ballot;
  };
  std::size_t missing = 0;  ///< answers to come
  std::vector<claim> claims;
  claim elsewhere;
  std::vector<problem> problems;
};

leader_watch::leader_watch(boost::asio::io_context& io, std::vector<std::filesystem::path> nodes,
                           handler changed, std::function<void()> looked)
    : io_(io),
      nodes_(std::move(nodes)),
      changed_(std::move(changed)),
      looked_(std::move(looked)),
      timer_(io) {}

void leader_watch::stop() {
  stopped_ = true;
  timer_.cancel();
}

void leader_watch::next_round() {
  const auto asked = std::make_shared<round>();
  asked->missing = nodes_.size();
  for (const auto& node : nodes_) {
    control_query::start(io_, {node, R"({"do":"status"})"}, answer_time,
                         [this, asked](const control_answer& answer) {
                           take(answer, *asked);
                           if (--asked->missing == 0 && !stopped_) judge(*asked);
                         });
  }
}

void leader_watch::take(const control_answer& answer, round& asked) {
  const auto told = parse_object(answer.line);
  const auto role = field<std::string>(told, "role").value_or("");
  // Only a leader's own word counts: a follower may still name one that has just died.
  if (role == "leader" && field<bool>(told, "quorum").value_or(true))
    asked.claims.push_back(
        {field<std::string>(told, "id").value_or(""), field<std::string>(told, "ballot").value_or("")});
  // One on another machine cannot be asked.
  const auto followed = field<std::string>(told, "leader").value_or("");
  const auto is_its = [&](const std::filesystem::path& data) { return data.filename() == followed; };
  if (field<bool>(told, "ready").value_or(false) && std::ranges::none_of(nodes_, is_its))
    asked.elsewhere = {followed, field<std::string>(told, "ballot").value_or("")};
  for (auto& one : warnings_in(told))
    if (one.is_problem)
      asked.problems.push_back(
          {field<std::string>(told, "id").value_or(""), std::move(one.about), std::move(one.text)});
  const auto configured = field<std::uint64_t>(told, "configured");
  const auto voters = told.find("voters");
  if (!configured || *configured < group_.configured || voters == told.end() || !voters->is_array()) return;
  group_ = {*configured, {}, 0};
  for (const auto& id : *voters)
    if (id.is_string()) group_.voters.push_back(id.get<std::string>());
  // Who leads needs enough voters to be elected, and enough to write.
  for (const auto* votes : {"accept_votes", "prepare_votes"})
    group_.needed = std::max(group_.needed, field<std::uint64_t>(told, votes).value_or(0));
}

bool leader_watch::may_elect(const std::set<std::string>& nodes) const {
  if (group_.voters.empty()) return true;
  const auto there = std::ranges::count_if(group_.voters, [&](const auto& id) { return nodes.contains(id); });
  return static_cast<std::uint64_t>(there) >= group_.needed;
}

void leader_watch::judge(const round& asked) {
  problems_ = asked.problems;
  // Two claims at once are a change in progress: the next round will tell.
  if (asked.claims.size() < 2) {
    const auto claim = asked.claims.empty() ? asked.elsewhere : asked.claims.front();
    if (claim.leader != leader_) {
      leader_ = claim.leader;
      changed_(claim.leader, claim.ballot);
      if (stopped_) return;
    }
  }
  if (leader_.empty()) looked_();
  if (stopped_) return;
  timer_.expires_after(leader_.empty() ? pause_unknown : pause_known);
  timer_.async_wait([this](boost::system::error_code error) {
    if (!error && !stopped_) next_round();
  });
}

}  // namespace bulwark::cluster
