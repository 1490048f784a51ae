// SPDX-License-Identifier: BSD-3-Clause
#include "leader_watch.hpp"

#include <algorithm>
#include <utility>

#include "admin/json_fields.hpp"
#include "admin/warnings_in.hpp"
#include "bulwark/cluster/control_socket.hpp"

namespace bulwark::cluster {

/// Collects the responses of one polling round.
struct leader_watch::round {
  struct claim {
    std::string leader;
    std::string ballot;
  };
  std::size_t missing = 0;  ///< Counts the outstanding responses.
  std::vector<claim> claims;
  claim remote_leader;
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
  const auto results = std::make_shared<round>();
  results->missing = nodes_.size();
  for (const auto& node : nodes_) {
    control_query::start(io_, {node, R"({"do":"status"})"}, answer_time,
                         [this, results](const control_answer& answer) {
                           take(answer, *results);
                           if (--results->missing == 0 && !stopped_) judge(*results);
                         });
  }
}

void leader_watch::take(const control_answer& answer, round& results) {
  const auto status = parse_object(answer.line);
  const auto role = field<std::string>(status, "role").value_or("");
  // Only the leader's own claim counts, because a follower may still name a leader that has just died.
  if (role == "leader" && field<bool>(status, "quorum").value_or(true))
    results.claims.push_back(
        {field<std::string>(status, "id").value_or(""), field<std::string>(status, "ballot").value_or("")});
  // A leader on another machine cannot be queried, so a ready follower is trusted instead.
  const auto followed = field<std::string>(status, "leader").value_or("");
  const auto is_followed = [&](const std::filesystem::path& data) { return data.filename() == followed; };
  if (field<bool>(status, "ready").value_or(false) && std::ranges::none_of(nodes_, is_followed))
    results.remote_leader = {followed, field<std::string>(status, "ballot").value_or("")};
  for (auto& warning : warnings_in(status))
    if (warning.is_problem)
      results.problems.push_back(
          {field<std::string>(status, "id").value_or(""), std::move(warning.about), std::move(warning.text)});
  const auto configured = field<std::uint64_t>(status, "configured");
  const auto voters = status.find("voters");
  if (!configured || *configured < group_.configured || voters == status.end() || !voters->is_array()) return;
  group_ = {*configured, {}, 0};
  for (const auto& id : *voters)
    if (id.is_string()) group_.voters.push_back(id.get<std::string>());
  // A leader needs enough voters both to be elected and to write.
  for (const auto* votes : {"accept_votes", "prepare_votes"})
    group_.needed = std::max(group_.needed, field<std::uint64_t>(status, votes).value_or(0));
}

bool leader_watch::may_elect(const std::set<std::string>& nodes) const {
  if (group_.voters.empty()) return true;
  const auto available =
      std::ranges::count_if(group_.voters, [&](const auto& id) { return nodes.contains(id); });
  return static_cast<std::uint64_t>(available) >= group_.needed;
}

void leader_watch::judge(const round& results) {
  problems_ = results.problems;
  // Two claims at once mean that the leader is changing. The next round will show the result.
  if (results.claims.size() < 2) {
    const auto claim = results.claims.empty() ? results.remote_leader : results.claims.front();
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
