// SPDX-License-Identifier: BSD-3-Clause
#include "node_upgrade.hpp"

#include <set>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/relay.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/data_directory.hpp"
#include "bulwark/consensus/group_machine.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/supervision/node_endpoints.hpp"

namespace bulwark::consensus {

namespace {

constexpr const char* version_endpoint = "bulwark.newest-version";
constexpr duration version_query_timeout = std::chrono::seconds{2};
constexpr duration finalization_timeout = std::chrono::seconds{10};
constexpr retry_options version_query_retries{
    .tries = 7, .delays = {.initial = std::chrono::milliseconds{30}, .max = std::chrono::seconds{1}}};

/// Releases without cluster versions refuse a data directory of this format.
constexpr unsigned finalized_directory_format = 3;

std::set<std::uint32_t> other_nodes(std::uint32_t self, const member_board& board,
                                    const peer_directory& peers) {
  std::set<std::uint32_t> nodes;
  const auto known = peers.latest();
  for (const auto& [peer, link] : known->links) nodes.insert(peer);
  if (const auto group = board.latest()) {
    for (const auto& [node, entry] : group->nodes().all()) {
      if (entry.state == member_state::removed) {
        nodes.erase(node);
      } else {
        nodes.insert(node);
      }
    }
  }
  nodes.erase(self);
  return nodes;
}

later<done> require_newest_version(const services& names, std::uint32_t node) {
  auto outdated = caf::make_error(
      service_error::not_handled,
      'n' + std::to_string(node) + " is down, or runs an earlier release; start, upgrade or retire it first");
  const auto query = [names, node, outdated]() -> later<std::uint32_t> {
    seek_endpoint(names, node, version_endpoint);
    const auto endpoint = endpoints_of(names)->find(node, version_endpoint);
    if (!endpoint) return outdated;
    return ask<std::uint32_t>(endpoint, version_query_timeout, newest_cluster_version)
        .reads_only()
        .otherwise([outdated](const caf::error&) { return outdated; });
  };
  return later<done>{done{}}
      .then(query)
      .reads_only()
      .retry(version_query_retries)
      .then([outdated](std::uint32_t supported) -> later<done> {
        if (supported < newest_cluster_version) return outdated;
        return done{};
      })
      .reads_only();
}

}  // namespace

void record_cluster_version(member_board& board, const std::filesystem::path& data) {
  if (data_directory::format_of(data) >= finalized_directory_format)
    board.raise_cluster_version(newest_cluster_version);
  board.before_new_cluster_version([data](std::uint32_t version) {
    if (version < newest_cluster_version) {
      process_warnings().warn(
          {"upgrade", warning_level::note,
           "the upgrade of bulwark is not finalized, so its new features are off and a rollback is possible; "
           "once all nodes run this release, run `upgrade finalize`"});
      return;
    }
    if (process_warnings().clear("upgrade")) spdlog::info("the upgrade of bulwark is finalized");
    try {
      if (data_directory::format_of(data) != 0)
        data_directory::raise_format(data, finalized_directory_format);
    } catch (const std::exception& problem) {
      spdlog::warn("cannot record in {} that earlier releases must not open it: {}", data.string(),
                   problem.what());
    }
  });
}

void offer_newest_version(const services& names, caf::actor_system& system) {
  endpoints_of(names)->offer(version_endpoint, make_relay(system, [](const letter& query) {
                               if (query.id.is_request())
                                 answer_letter(query, caf::make_message(newest_cluster_version));
                             }));
}

later<done> finalize_upgrade(const services& names, const std::shared_ptr<const member_board>& board,
                             const std::shared_ptr<const peer_directory>& peers, const caf::actor& replica) {
  const auto check_nodes = [names, board, peers] {
    std::vector<later<done>> checks;
    if (board->cluster_version() < newest_cluster_version)
      for (const auto node : other_nodes(names.node(), *board, *peers))
        checks.push_back(require_newest_version(names, node));
    return when_all(std::move(checks));
  };
  const auto finalize = [replica](const std::vector<done>&) {
    const submit command{static_cast<std::uint8_t>(request_kind::write),
                         finalize_request(newest_cluster_version)};
    return ask<submit_result>(replica, finalization_timeout, command)
        .then([](const submit_result& result) -> later<done> {
          if (outcome{result.outcome} == outcome::done) return done{};
          return caf::make_error(service_error::partly_done,
                                 std::string{"no majority has confirmed it; try again"});
        });
  };
  return later<done>{done{}}.then(check_nodes).reads_only().then(finalize);
}

}  // namespace bulwark::consensus
