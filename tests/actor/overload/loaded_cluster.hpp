// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gmock/gmock.h>

#include "bank_app.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/consensus/messages.hpp"
#include "bulwark/testkit/test_cluster.hpp"
#include "partitions/partition_directory.hpp"
#include "tier.hpp"

namespace notes {
struct note {
  std::string text{};
};
struct write_note {
  using answer = int;
  std::string text{};
};
struct measure_note {
  using answer = int;
};
}  // namespace notes
BULWARK_MESSAGES(notes, 1100, note, write_note, measure_note)

namespace bank {

using namespace bulwark::testkit;
using bulwark::test::sized;
using testing::HasSubstr;

inline caf::behavior noting(keyed_actor<notes::note>* self) {
  return handlers(
      self,
      [self](const notes::write_note& request) {
        self->kept().text = request.text;
        return static_cast<int>(request.text.size());
      },
      [self](notes::measure_note) { return static_cast<int>(self->kept().text.size()); });
}

struct tally {
  using commands = consensus::message_list<append>;
  using queries = consensus::message_list<>;
  int apply(const append&) { return ++count; }

  int count = 0;
};
BULWARK_FIELDS(tally)

inline int settle_order(workflow& flow, const order& placed) {
  return flow.call(flow.keyed("account")["order" + std::to_string(placed.number)], change{1});
}

inline application loaded_application() {
  auto app = bank_application();
  app.parts.push_back(keyed_service("note", noting));
  app.parts.push_back(durable_workflows({workflow_for<order>(settle_order)}));
  app.states.push_back(consensus::replicate<tally>("tally"));
  return app;
}

/// Takes a snapshot as rarely as a real node does.
inline test_cluster_options limited(std::uint32_t partitions, const machine_capacity& capacity = {}) {
  return {.snapshot_bytes = 32u << 20, .partitions = partitions, .capacity = capacity};
}

inline later<int> write_note(const services& names, const std::string& key, std::size_t bytes) {
  return ask(names.keyed("note")[key], 10s, notes::write_note{std::string(bytes, 'x')});
}

inline std::shared_ptr<consensus::partitions::partition_directory> directory_on(const test_node& node) {
  return consensus::partitions::partition_directory::of(node.services());
}

/// Lists the ballots of the root and of all partitions. An election changes one of them.
inline std::vector<std::string> ballots(test_cluster& cluster) {
  std::vector found{cluster
                        .call<consensus::replica_report>(cluster.find("n1/consensus/replica"),
                                                         consensus::get_replica_status{})
                        .ballot};
  const auto directory = directory_on(cluster.node(1));
  const auto census = directory->census();
  for (std::uint32_t partition = 0; directory->count() > 0 && partition <= directory->count(); ++partition) {
    const auto* leader = census->find(census->leader_of(partition), partition);
    found.push_back(leader ? std::to_string(leader->round) : "none");
  }
  return found;
}

/// Returns whether, by then, small writes to keys of all shards succeed on each of the nodes within a second.
inline bool serves_within(test_cluster& cluster, duration limit, const test_cluster::node_list& nodes) {
  for (const auto end = cluster.elapsed() + limit; cluster.elapsed() < end;) {
    std::vector<call_handle<int>> calls;
    for (const auto id : nodes)
      for (int key = 0; key < 64; ++key)
        calls.push_back(
            cluster.node(id).start(write_note(cluster.node(id).services(), "small" + std::to_string(key),
                                              1 + calls.size() + cluster.elapsed() / 1s)));
    cluster.advance(1s);
    if (std::ranges::all_of(calls, [](const auto& call) { return call->value.has_value(); })) return true;
  }
  return false;
}

inline bool serves_within(test_cluster& cluster, duration limit) {
  return serves_within(cluster, limit, cluster.nodes());
}

inline std::string warnings_on(const test_node& node) {
  std::string texts;
  for (const auto& warning : node.warnings()) texts += warning.text + '\n';
  return texts;
}

/// Runs the same test without partitions and with four.
class with_partitions : public testing::TestWithParam<std::uint32_t> {};

}  // namespace bank
