// SPDX-License-Identifier: BSD-3-Clause
#include <gmock/gmock.h>

#include <fstream>

#include "backups/archive/archive_reader.hpp"
#include "backups/archive/archive_survey.hpp"
#include "backups/store/s3_signature.hpp"
#include "memory_archive.hpp"

// Goal: no change of an object goes unnoticed, and the rules for names, pruning and the choice of a point
// hold. Method: small archives in memory, which the tests write themselves.
namespace bulwark::backups {

namespace {

using testing::ElementsAre, testing::FieldsAre, testing::HasSubstr, testing::ThrowsMessage;

constexpr std::uint32_t any_group = 0;
constexpr std::uint64_t any_run = 7;

struct small_archive : testing::Test {
  /// Adds a point that needs one more piece of the log, and perhaps a new base.
  void add_point(bool has_new_base = false) {
    auto point = head.newest;
    point.previous = point.name;
    point.name = {point.name.sequence + 1, static_cast<std::int64_t>(point.name.sequence + 1) * 1000};
    point.uptime_ms = point.name.sequence * 1000;
    auto& position = point.groups[any_group];
    if (has_new_base) {
      position.base = {position.slot, point.name.sequence, 1};
      store.put(base_part_name(any_group, position.base, 0), "b");
    }
    ++position.slot;
    position.runs = {{1, any_run}};
    store.put(log_piece_name(any_group, position.slot, position.slot, any_run), std::string(4, '\0'));
    store.put(point.name.text(), nlohmann::json(point).dump());
    head.add(point);
    write_head(store, head);
  }

  /// A new base comes with the points 1, 11, 21 and so on.
  void add_points(int count) {
    for (int point = 0; point < count; ++point) add_point(point % 10 == 0);
  }

  std::uint64_t newest_usable() {
    return archive_reader{store}.find_usable({}).value_or(point_name{}).sequence;
  }

  archive_contents prune(std::int64_t now_ms, std::uint64_t uptime_ms) {
    archive_survey survey{head, {head, now_ms, uptime_ms, 15'000}, 5000};
    while (survey.step(*memory)) continue;
    EXPECT_TRUE(survey.missing.empty());
    archive_reader reader{store};
    for (const auto& name : reader.points()) reader.check(read_point(store, name));
    return survey.contents;
  }

  std::shared_ptr<memory_store> memory = std::make_shared<memory_store>();
  archive_key key = new_key();
  sealed_store store{memory, {key}};
  archive_head head;
};

TEST_F(small_archive, every_changed_byte_and_every_truncation_is_noticed) {
  store.put("a", "the customer's address", "owner");
  const auto intact = memory->objects.at("a");
  EXPECT_EQ(store.get("a", "owner"), "the customer's address");
  EXPECT_THAT(intact, testing::Not(HasSubstr("customer")));
  for (std::size_t position = 0; position < intact.size(); ++position) {
    memory->objects["a"] = intact;
    memory->objects["a"][position] ^= 1;
    EXPECT_THROW(static_cast<void>(store.get("a", "owner")), bad_object) << position;
    memory->objects["a"] = intact.substr(0, position);
    EXPECT_THROW(static_cast<void>(store.get("a", "owner")), bad_object) << position;
  }
  memory->objects["a"] = memory->objects["b"] = intact;
  EXPECT_THAT([&] { return store.get("b", "owner"); },
              ThrowsMessage<bad_object>(HasSubstr("object b is truncated, altered or swapped")));
  EXPECT_THROW(static_cast<void>(store.get("a", "other owner")), bad_object);
  sealed_store rotated{memory, {new_key(), key}}, wrong{memory, {new_key()}};
  EXPECT_EQ(rotated.get("a", "owner"), "the customer's address");
  EXPECT_THAT([&] { return wrong.get("a", "owner"); },
              ThrowsMessage<bad_object>(HasSubstr("needs the key with the ID " + key.id())));
}

TEST(archive_keys, an_editor_does_not_change_a_key) {
  const test::scratch folder;
  const auto id_of = [&](const std::string& content) {
    std::ofstream{folder.path() / "key", std::ios::binary} << content;
    return archive_key{folder.path() / "key"}.id();
  };
  const std::string secret(64, 'a');
  for (const auto& saved : {secret + '\n', secret + "\r\n\r\n", "\xef\xbb\xbf" + secret})
    EXPECT_EQ(id_of(saved), id_of(secret));
  EXPECT_NE(id_of(secret + 'b'), id_of(secret));
  EXPECT_THAT([&] { id_of("password\n"); }, ThrowsMessage<archive_error>(HasSubstr("too short")));
}

TEST(archive_names, overlapping_pieces_cover_a_log_and_a_gap_is_named) {
  const auto cover = [](std::uint64_t base, std::uint64_t slot) {
    std::vector<listed_object> listing{{log_folder(any_group) + ".DS_Store"}};
    for (const auto& [first, last] : {std::pair{1, 4}, {5, 6}, {5, 9}, {7, 12}, {16, 20}})
      listing.push_back({log_piece_name(any_group, first, last, any_run)});
    std::vector<std::uint64_t> ends;
    for (const auto& piece : cover_log(any_group, {{base}, slot, 0, {{1, any_run}}}, listing))
      ends.push_back(numbered_object::parse(piece.name).value().second);
    return ends;
  };
  EXPECT_THAT(cover(2, 12), ElementsAre(4, 9, 12));
  EXPECT_THAT(cover(0, 6), ElementsAre(4, 6));
  EXPECT_THAT(cover(15, 17), ElementsAre(20));
  EXPECT_THAT([&] { cover(2, 17); },
              ThrowsMessage<bad_object>(HasSubstr(log_piece_name(any_group, 13, 15, any_run))));
  EXPECT_THAT([&] { cover(15, 22); },
              ThrowsMessage<bad_object>(HasSubstr(log_piece_name(any_group, 21, 22, any_run))));
}

TEST(archive_names, a_point_gets_no_slot_that_another_copy_of_the_cluster_has_written) {
  const auto name = [](std::uint64_t first, std::uint64_t last, std::uint64_t run) {
    return log_piece_name(any_group, first, last, run);
  };
  // The runs 1 and 2 have gone different ways after slot 4.
  const std::vector<listed_object> listing{
      {name(1, 6, 1)}, {name(5, 7, 2)}, {name(7, 9, 1)}, {name(8, 8, 2)}};
  EXPECT_THAT(
      cover_log(any_group, {{0}, 8, 0, {{1, 1}, {5, 2}}}, listing),
      ElementsAre(FieldsAre(name(1, 6, 1), 4), FieldsAre(name(5, 7, 2), 7), FieldsAre(name(8, 8, 2), 8)));
  EXPECT_THROW(static_cast<void>(cover_log(any_group, {{0}, 9, 0, {{1, 1}, {5, 2}}}, listing)), bad_object);
}

TEST(archive_directories, nothing_is_written_to_a_bare_mount_point_or_over_foreign_files) {
  const test::scratch folder;
  sealed_store store{open_store({.location = folder.path()}), {new_key()}};
  EXPECT_THROW(store.put(log_piece_name(any_group, 1, 1, any_run), {}), archive_error);
  EXPECT_TRUE(std::filesystem::is_empty(folder.path()));
  std::ofstream{folder.path() / head_name} << "a thesis";
  EXPECT_THAT([&] { claim_archive(store, "owner"); },
              ThrowsMessage<archive_error>(HasSubstr("not from an archive")));
  EXPECT_EQ(store.objects().get(head_name), "a thesis");
}

TEST_F(small_archive, a_missing_point_is_not_passed_over) {
  add_points(6);
  const auto choose = [&](std::optional<std::int64_t> time_ms) {
    return archive_reader{store}.choose(time_ms).name.sequence;
  };
  EXPECT_EQ(choose({}), 6U);
  EXPECT_EQ(choose(3999), 3U);
  EXPECT_THAT([&] { choose(999); },
              ThrowsMessage<archive_error>(HasSubstr("its oldest is 1970-01-01T00:00:01Z")));
  for (const point_name lost : {point_name{3, 3000}, point_name{6, 6000}}) {
    memory->objects.erase(lost.text());
    EXPECT_THAT([&] { choose(lost.time_ms + 1); }, ThrowsMessage<bad_object>(HasSubstr(lost.text())));
    EXPECT_EQ(choose(lost.time_ms - 1), lost.sequence - 1);
  }
  memory->objects.erase(head_name);
  EXPECT_THAT([&] { choose({}); }, ThrowsMessage<bad_object>(HasSubstr("head is missing")));
  EXPECT_EQ(choose(5000), 5U);
}

TEST_F(small_archive, the_newest_usable_point_is_the_last_that_needs_no_bad_object) {
  add_points(40);
  const auto intact = memory->objects;
  for (std::uint64_t slot = 31; slot <= 40; ++slot) {
    memory->objects[log_piece_name(any_group, slot, slot, any_run)] += 'x';
    EXPECT_EQ(newest_usable(), slot - 1);
    memory->objects.erase(log_piece_name(any_group, slot, slot, any_run));
    EXPECT_EQ(newest_usable(), slot - 1);
    memory->objects = intact;
  }
  memory->objects.erase(base_part_name(any_group, {30, 31}, 0));
  memory->objects.erase(log_piece_name(any_group, 27, 27, any_run));
  memory->objects[point_name{26, 26'000}.text()] = "";
  EXPECT_EQ(newest_usable(), 25U);
  store = sealed_store{memory, {new_key()}};
  EXPECT_EQ(newest_usable(), 0U);
}

TEST_F(small_archive, pruning_keeps_every_time_of_the_retention_and_distrusts_the_clock) {
  add_points(40);
  store.put(base_part_name(any_group, {25, 777}, 0), "This upload was abandoned.");
  store.put(base_part_name(any_group, {40, 888}, 0), "This upload is in progress.");
  EXPECT_EQ(prune(1'000'000'000, 20'000).points, 40U);
  EXPECT_EQ(prune(20'000, 1'000'000'000).points, 40U);
  EXPECT_THAT(prune(40'000, 40'000).periods, ElementsAre(std::pair{21'000, 40'000}));
  EXPECT_EQ(memory->list(base_folder(any_group)).size(), 3U);
  EXPECT_EQ(memory->list(log_folder(any_group)).size(), 20U);
  EXPECT_EQ(prune(1'000'000'000, 1'000'000'000).points, 10U);
}

TEST_F(small_archive, only_its_owner_can_claim_it_even_without_a_head) {
  claim_archive(store, "first");
  head = read_head(store);
  add_points(3);
  EXPECT_THAT([&] { claim_archive(store, "second"); },
              ThrowsMessage<archive_error>(HasSubstr("another cluster")));
  memory->objects.erase(head_name);
  const auto before = memory->objects;
  EXPECT_THROW(claim_archive(store, "second"), archive_error);
  EXPECT_EQ(memory->objects, before);
  claim_archive(store, "first");
  EXPECT_EQ(read_head(store).newest.name.sequence, 3U);
  memory->objects.at(head_name)[8] ^= 1;  // This is in the ID of the key.
  claim_archive(store, "first");
  EXPECT_EQ(read_head(store).newest.name.sequence, 3U);
}

/// The credentials, the requests and the signatures are those of the examples in Amazon's documentation of
/// S3.
TEST(s3_signatures, they_equal_the_published_examples) {
  const s3_signer signer{"https://examplebucket.s3.amazonaws.com",
                         "us-east-1",
                         {"AKIAIOSFODNN7EXAMPLE", "wJalrXUtnFEMI/K7MDENG/bPxRfiCYEXAMPLEKEY"},
                         std::chrono::sys_days{std::chrono::year{2013} / 5 / 24}};
  const auto signature_of = [&](const s3_request& request) {
    return std::string{sign(request, signer).headers.value_of("authorization")};
  };
  EXPECT_THAT(signature_of({"GET", "/test.txt", {}, {}, {{"range", "bytes=0-9"}}}),
              HasSubstr("f0e8bdb87c964420e857bd35b5d6ed310bd44f0170aba48dd91039c6036bdb41"));
  EXPECT_THAT(signature_of({"GET", "/", {{"max-keys", "2"}, {"prefix", "J"}}}),
              HasSubstr("34b48302e7b5fa45bde8084f4b7868a86f0a534bc59db6670ed5711ef69dc6f7"));
}

}  // namespace

}  // namespace bulwark::backups
