// SPDX-License-Identifier: BSD-3-Clause
// Goal: the tree behaves like a plain sequence, and no change reaches a copy.
// Method: seeded random operations on the tree and on a standard container.
#include <gtest/gtest.h>
#include <deque>
#include <map>
#include <random>

#include "src/types/element_sequence.hpp"
#include "tier.hpp"

namespace bulwark::kv {
namespace {

using plain_sequence = std::deque<std::string>;

void expect_same_elements(const element_sequence& tree, const plain_sequence& model) {
  ASSERT_EQ(tree.size(), model.size());
  std::size_t rank = 0, bytes = 0;
  for (const auto element : tree.all()) {
    ASSERT_EQ(element, model[rank++]);
    bytes += element.size();
  }
  for (const auto element : tree.slice(tree.ranks(), true)) ASSERT_EQ(element, model[--rank]);
  EXPECT_EQ(tree.bytes(), bytes);
}

TEST(element_sequence, matches_a_deque_and_leaves_its_copies_unchanged) {
  for (unsigned seed = 1; seed <= test::sized(3u, 30u); ++seed) {
    std::mt19937 random{seed};
    element_sequence tree;
    plain_sequence model;
    std::vector<std::pair<element_sequence, plain_sequence>> copies;
    for (int step = 0; step < 9000; ++step) {
      const auto rank =
          std::array<std::size_t, 3>{0, model.size(), random() % (model.size() + 1)}[random() % 3];
      const std::string element(random() % (random() % 4 < seed % 4 ? 3000 : 4), static_cast<char>(step));
      if (rank == model.size() || random() % 10 < (step < 6000 ? 8u : 1u)) {
        tree.insert(rank, element);
        model.insert(model.begin() + rank, element);
      } else if (random() % 2 == 0) {
        tree.replace(rank, model[rank] = element);
      } else {
        const auto range =
            rank_range{rank, model.size()}.take(step > 6000 && step % 40 == 0 ? random() % 700 : 1);
        tree.erase(range);
        model.erase(model.begin() + range.begin, model.begin() + range.end);
      }
      if (step % 999 == 0) copies.emplace_back(tree, model);
    }
    for (const auto& [copy, expected] : copies) expect_same_elements(copy, expected);
  }
}

TEST(element_sequence, matches_a_map_even_if_keys_share_a_long_prefix) {
  for (const std::string prefix : {"", "\xff a long common prefix"}) {
    std::mt19937 random{1};
    element_sequence tree;
    std::map<std::string, std::string> model;
    for (int step = 0; step < 30'000; ++step) {
      const auto key = prefix + big_endian(random() % 8000, 2);
      const std::string value(random() % 400, 'v');
      ASSERT_EQ(tree.find(key).value_or("none"), model.contains(key) ? model[key] : "none");
      ASSERT_EQ(tree.with_prefix(key).size(), model.count(key));
      if (random() % 4 < (step < 15'000 ? 3u : 1u))
        ASSERT_EQ(tree.put(key, value), model.insert_or_assign(key, value).second);
      else
        ASSERT_EQ(tree.remove(key), model.erase(key) == 1);
    }
    plain_sequence sorted;
    for (const auto& [key, value] : model) sorted.push_back(key + value);
    expect_same_elements(tree, sorted);
  }
}

}  // namespace
}  // namespace bulwark::kv
