// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/core/random.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "orders.hpp"

// Goal: collections and files change together with their key, keep to their limits, and leave no rows behind.
// Method: whole nodes in a test cluster.
namespace orders {

namespace {

edit appending(int count, std::size_t bytes = 1) {
  return {.items = std::vector<item_change>(count, {.value = std::string(bytes, 'x')})};
}

std::string noise(std::size_t size) {
  random_stream random{size};
  std::string bytes(size, '\0');
  for (auto& byte : bytes) byte = static_cast<char>(random());
  return bytes;
}

key_files files_of(const services& names) { return {names, "order", "a"}; }

std::string content_of(test_cluster& cluster, const std::string& name) {
  const auto file =
      cluster.await_with_retries([&](const services& names) { return files_of(names).find(name); });
  if (!file) return "missing";
  std::string content;
  while (content.size() < file->size)
    content += cluster.await_with_retries(
        [&](const services& names) { return files_of(names).read(*file, content.size()); });
  return content;
}

using collections = every_layout;
INSTANTIATE_TEST_SUITE_P(layouts, collections, testing::Range(0, 3), layout_name);

TEST_P(collections, pages_go_both_ways_and_show_unsaved_changes_only_to_their_actor) {
  test_cluster cluster{3, order_application(), layout()};
  change(cluster, "a", {.items = {{.value = "a"}, {.value = "b"}, {10, "c"}, {.value = "d"}, {-3, "e"}}});
  const auto first = history_of(cluster, "a", {.descending = true, .limit = 2});
  EXPECT_THAT(texts_of(first), ElementsAre("11=d", "10=c"));
  EXPECT_EQ(first.total, 5U);
  const auto second = history_of(cluster, "a", {.from = first.next, .to = 1, .descending = true});
  EXPECT_THAT(texts_of(second), ElementsAre("2=b", "1=a"));
  EXPECT_EQ(second.next, std::nullopt);

  EXPECT_THAT(failure_of(cluster, "a", {.items = {{1, {}}, {.value = "lost"}}, .throws = true}),
              HasSubstr("fails"));
  EXPECT_THAT(change(cluster, "a", {.items = {{2, {}}, {10, "C"}, {.value = "f"}, {12, {}}}, .reads = true}),
              ElementsAre("-3=e", "1=a", "10=C", "11=d"));
  const auto rejected = [](const services& names) {
    return send_together(names, "rejected", {{"a", {.clears = true}}, {"b", {.throws = true}}});
  };
  EXPECT_THAT(failure_of(cluster, rejected), HasSubstr("threw"));
  const auto committed = [](const services& names) {
    return send_together(
        names, "committed",
        {{"a", {.items = {{.value = "g"}, {1, {}}}}}, {"a", {.items = {{13, "G"}}, .reads = true}}});
  };
  EXPECT_THAT(cluster.await_with_retries(committed), ElementsAre("-3=e", "10=C", "11=d", "13=G"));
  EXPECT_EQ(history_of(cluster, "a").total, 4U);
  EXPECT_EQ(verified(cluster).items, 4U);
}

TEST_P(collections, a_retention_erases_the_oldest_items_without_an_actor) {
  test_cluster cluster{3, order_application({.idle = 500ms}), layout()};
  auto counted = appending(1500);
  counted.count_max = 3;
  change(cluster, "counted", counted);
  change(cluster, "aged", {.items = {{.value = "old"}}, .age_max = 20s});
  cluster.advance(10s);
  change(cluster, "aged", {.items = {{.value = "new"}}, .age_max = 20s});
  started_actors = 0;
  EXPECT_THAT(texts_of(history_of(cluster, "counted")), ElementsAre("1498=x", "1499=x", "1500=x"));
  cluster.skew_clock(cluster.host_of("order", "aged"), 1h);
  cluster.advance(8s);
  EXPECT_THAT(texts_of(history_of(cluster, "aged")), ElementsAre("1=old", "2=new"));
  cluster.recover();
  cluster.advance(5s);
  EXPECT_THAT(texts_of(history_of(cluster, "aged")), ElementsAre("2=new"));
  cluster.advance(10s);
  EXPECT_EQ(verified(cluster).items, 3U);
  EXPECT_EQ(started_actors, 0);
  EXPECT_THAT(change(cluster, "aged", {.items = {{.value = "next"}}, .reads = true}), ElementsAre("3=next"));
}

TEST_P(collections, erasing_a_key_hides_its_items_and_files_at_once_and_then_frees_them) {
  test_cluster cluster{3, order_application(), layout()};
  change(cluster, "a", appending(2500));
  cluster.await_with_retries(
      [](const services& names) { return files_of(names).write("photo", noise(300'000)); });
  EXPECT_THAT(change(cluster, "a", {.erases = true, .items = {{.value = "first"}}, .reads = true}),
              ElementsAre("1=first"));
  EXPECT_THAT(texts_of(history_of(cluster, "a")), ElementsAre("1=first"));
  EXPECT_EQ(content_of(cluster, "photo"), "missing");
  cluster.call(cluster.node(1).services().keyed("order")["a"], consensus::key_scan::erase_key{});
  cluster.kill(cluster.host_of("order", "a"));
  cluster.recover();
  cluster.advance(3s);
  const auto left = verified(cluster);
  EXPECT_EQ(left.items + left.keys, 0U);
}

TEST_P(collections, a_file_appears_whole_although_its_host_dies_during_the_upload) {
  test_cluster cluster{3, order_application(), layout()};
  cluster.await_with_retries(
      [](const services& names) { return files_of(names).write("photo", "old", "image/png"); });
  const auto host = cluster.host_of("order", "a");
  const auto client = cluster.node(host % 3 + 1);
  const auto old = client.await(files_of(client.services()).list()).at(0);
  EXPECT_EQ(old.content_type, "image/png");
  const auto bytes = noise(1'400'000);
  const auto upload = files_of(client.services()).upload("photo");
  client.await(upload.write(bytes.substr(0, 200'000)));
  EXPECT_EQ(content_of(cluster, "photo"), "old");
  const auto rest =
      client.start(upload.write(bytes.substr(200'000)).then([upload] { return upload.finish(); }));
  cluster.step(40);
  cluster.kill(host);
  cluster.wait_for_calls();
  ASSERT_TRUE(rest->value) << error_sentence(*rest->error);
  EXPECT_TRUE(content_of(cluster, "photo") == bytes);
  const auto file = client.await(files_of(client.services()).find("photo")).value();
  EXPECT_EQ(client.await(files_of(client.services()).read(file, 131'070, 5)), bytes.substr(131'070, 5));
  EXPECT_THAT(failure_of(cluster, [&](const services& names) { return files_of(names).read(old); }),
              HasSubstr("replaced"));
  change(cluster, "a", {.erased_file = "photo"});
  cluster.advance(2s);
  EXPECT_EQ(verified(cluster).items, 0U);
}

TEST(files, an_abandoned_upload_is_removed_and_cannot_go_on) {
  test_cluster cluster{1, order_application()};
  const auto node = cluster.node(1);
  const auto upload = files_of(node.services()).upload("photo");
  node.await(upload.write(noise(300'000)));
  node.await(files_of(node.services()).write("empty", ""));
  EXPECT_EQ(verified(cluster).items, 2U);
  cluster.skew_clock(1, 11min);
  cluster.advance(3s);
  EXPECT_EQ(verified(cluster).items, 0U);
  EXPECT_THAT(error_sentence(node.try_await(upload.finish()).error()), HasSubstr("paused for 10 minutes"));
  EXPECT_EQ(content_of(cluster, "photo"), "missing");
  EXPECT_EQ(content_of(cluster, "empty"), "");
}

TEST(files, a_refused_one_takes_no_space) {
  test_cluster cluster{3, order_application({.bytes_max = 1'000'000})};
  const auto write = [](const services& names) {
    return key_files{names, "order", "a"}.write("f", std::string(4'000'000, 'x'));
  };
  EXPECT_THAT(failure_of(cluster, write), HasSubstr("full"));
  cluster.advance(2s);
  EXPECT_EQ(verified(cluster).items, 0U);
}

TEST_P(collections, one_can_be_cleared_with_every_message) {
  test_cluster cluster{3, order_application({}), layout()};
  const auto node = cluster.node(1);
  std::vector<call_handle<texts>> calls;
  while (calls.size() < 1500) {
    calls.push_back(
        node.start(send(node.services(), "a", {.clears = true, .items = {{.value = "x"}, {.value = "y"}}})));
    cluster.wait_for_calls(32);
  }
  cluster.wait_for_calls();
  EXPECT_TRUE(std::ranges::all_of(calls, [](const auto& call) { return call->value.has_value(); }));
  EXPECT_EQ(verified(cluster).items, 2U);
}

TEST(collection_limits, each_gives_an_error_that_names_it) {
  test_cluster cluster{1, order_application({.bytes_max = 400'000})};
  const auto writing = [&](const std::string& name, std::size_t size) {
    return failure_of(
        cluster, [&](const services& names) { return files_of(names).write(name, std::string(size, 'x')); });
  };
  EXPECT_THAT(failure_of(cluster, "a", appending(3, 100'000)),
              HasSubstr("what it writes to its collections"));
  EXPECT_THAT(writing("large", key_file_bytes_max + 1), HasSubstr("larger than 64 MiB"));
  EXPECT_THAT(writing("", 1), HasSubstr("expected 1 to 255"));
  for (int file = 0; file < 128; ++file) ASSERT_EQ(writing(std::to_string(file), 1), "it succeeded");
  EXPECT_THAT(writing("another", 1), HasSubstr("expected at most 128"));

  for (int round = 0; round < 2; ++round) change(cluster, "b", appending(2, 100'000));
  EXPECT_THAT(failure_of(cluster, "b", appending(1)), HasSubstr("is full"));
  change(cluster, "b", {.items = {{1, {}}}});
  change(cluster, "b", appending(1));
}

}  // namespace

}  // namespace orders
