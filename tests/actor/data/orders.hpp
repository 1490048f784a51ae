// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gmock/gmock.h>

#include "bulwark/consensus/key_changes.hpp"
#include "bulwark/consensus/key_files.hpp"
#include "bulwark/consensus/key_query.hpp"
#include "bulwark/parts.hpp"
#include "bulwark/parts/transactions.hpp"
#include "bulwark/testkit/test_cluster.hpp"
#include "tier.hpp"

namespace orders {

enum class stage : std::int8_t { cancelled = -1, open, paid };
BULWARK_ENUM(stage, cancelled, open, paid)

struct place {
  std::string city{};
  std::uint16_t zip = 0;

  friend bool operator==(const place&, const place&) = default;
};
BULWARK_FIELDS(place)

struct order {
  std::string customer{};
  std::int32_t total = 0;
  stage state = stage::open;
  std::optional<std::chrono::sys_seconds> delivered{};
  std::vector<std::string> tags{};
  double weight = 0;
  place address{};
  std::string email{};

  friend bool operator==(const order&, const order&) = default;
};

struct item_change {
  std::optional<std::int64_t> position{};  ///< Without it, the value is appended.
  std::optional<std::string> value{};      ///< Without it, the item is erased.
};
BULWARK_FIELDS(item_change)

/// The handler makes these changes in the order of the fields, and answers with the whole history.
struct edit {
  using answer = std::vector<std::string>;
  bool erases = false;
  std::optional<order> value{};
  bool clears = false;
  std::vector<item_change> items{};
  std::uint64_t count_max = 0;
  std::chrono::milliseconds age_max{};
  std::string erased_file{};
  bool throws = false;
  bool reads = false;
};

struct look {
  using answer = order;
};

struct forward {
  using answer = bool;
  std::string key{};
  edit change{};
};

}  // namespace orders

BULWARK_MESSAGES(orders, 1000, order, edit, look, forward, std::vector<std::string>)

namespace orders {

using namespace bulwark;
using namespace bulwark::testkit;
using namespace std::chrono_literals;
using testing::ElementsAre, testing::HasSubstr, testing::IsEmpty;
using query = key_query<order>;
using texts = std::vector<std::string>;

inline int started_actors = 0;

inline texts texts_of(const item_page<std::string>& page) {
  texts found;
  for (const auto& item : page.items) found.push_back(std::to_string(item.position) + '=' + item.value);
  return found;
}

inline later<texts> apply_edit(keyed_actor<order>* self, const edit& change) {
  if (change.erases) self->erase();
  if (change.value) self->kept() = *change.value;
  const auto history = self->items<std::string>("history", {change.count_max, change.age_max});
  if (change.clears) history.clear();
  for (const auto& [position, value] : change.items) {
    if (position && value) history.put(*position, *value);
    if (position && !value) history.erase(*position);
    if (!position && value) history.append(*value);
  }
  if (!change.erased_file.empty()) self->erase_file(change.erased_file);
  if (change.throws) throw std::runtime_error{"the handler fails"};
  if (!change.reads) return texts{};
  return history.read({.limit = 1000}).then(texts_of);
}

inline caf::behavior ordering(keyed_actor<order>* self, const services& names) {
  ++started_actors;
  return handlers(
      self, [self](const edit& change) { return apply_edit(self, change); },
      [self](look) { return self->kept(); },
      [self, names](const forward& request) {
        self->send_when_saved(names.keyed("order")[request.key], request.change);
        return true;
      });
}

inline const auto city = field_of(&order::address, &place::city);
inline const auto zip = field_of(&order::address, &place::zip);

inline std::vector<consensus::index_declaration> all_indexes() {
  return {unique_index(&order::email), index_by(&order::customer, &order::total),
          index_by(&order::state, &order::delivered), index_by(&order::tags, &order::weight),
          index_by(city, "address.zip")};
}

inline application order_application(const keyed_options& options = {.indexes = all_indexes(),
                                                                     .change_retention = 1h}) {
  return {.parts = {transactions(), keyed_service("order", ordering, options)}};
}

inline later<texts> send(const services& names, const std::string& key, const edit& change) {
  return ask(names.keyed("order")[key], 10s, change);
}

inline texts change(test_cluster& cluster, const std::string& key, const edit& message) {
  return cluster.await_with_retries([&](const services& names) { return send(names, key, message); });
}

/// Applies the edits in one transaction, and yields the answer to the last.
inline later<texts> send_together(const services& names, const std::string& name,
                                  const std::vector<std::pair<std::string, edit>>& edits) {
  std::map<std::string, caf::actor> by_name;
  for (const auto& [key, message] : edits) by_name.try_emplace(key, names.keyed("order")[key]);
  std::vector<caf::actor> keys;
  keys.reserve(by_name.size());
  for (const auto& [key, handle] : by_name) keys.push_back(handle);
  return transact(names, name, keys, [=](const transaction& current) {
    later<texts> chain{texts{}};
    for (const auto& step : edits)
      chain = chain.then([=](const texts&) { return current.ask(by_name.at(step.first), step.second); });
    return chain;
  });
}

inline texts keys_of(const scan_page<order>& page) {
  texts keys;
  for (const auto& entry : page.entries) keys.push_back(entry.key);
  return keys;
}

inline texts find(test_cluster& cluster, const query& wanted) {
  return keys_of(
      cluster.await_with_retries([&](const services& names) { return find_keys(names, "order", wanted); }));
}

inline item_page<std::string> history_of(test_cluster& cluster, const std::string& key,
                                         const item_range& range = {}) {
  return cluster.await_with_retries(
      [&](const services& names) { return read_items<std::string>(names, "order", key, "history", range); });
}

inline verified_keys verified(test_cluster& cluster) {
  auto result = cluster.await_with_retries([](const services& names) { return verify_keys(names, "order"); });
  EXPECT_THAT(result.problems, IsEmpty());
  return result;
}

/// Returns the text of the error.
template <class Factory>
std::string failure_of(test_cluster& cluster, const Factory& make_future) {
  const auto node = cluster.any_live_node();
  const auto outcome = node.try_await(make_future(node.services()));
  return outcome ? "it succeeded" : error_sentence(outcome.error());
}

inline std::string failure_of(test_cluster& cluster, const std::string& key, const edit& message) {
  return failure_of(cluster, [&](const services& names) { return send(names, key, message); });
}

inline std::string warnings_of(test_cluster& cluster) {
  std::string all;
  for (const auto node : cluster.nodes())
    for (const auto& warning : cluster.node(node).warnings()) all += warning.text + '\n';
  return all;
}

/// Runs a test in memory, on disk, and on disk with partitions.
class every_layout : public testing::TestWithParam<int> {
 protected:
  static test_cluster_options layout() {
    test_cluster_options options;
    options.moves_keys_to_disk = GetParam() > 0;
    options.partitions = GetParam() > 1 ? 2 : 0;
    return options;
  }
};

inline std::string layout_name(const testing::TestParamInfo<int>& layout) {
  return std::array{"in_memory", "on_disk", "partitioned"}.at(layout.param);
}

}  // namespace orders
