// SPDX-License-Identifier: BSD-3-Clause
// Goal: one line gives plain structs serialization, type IDs, registration and JSON, and fields can be added
// later.
// Method: structs with all kinds of fields are written and read by CAF, by schema and as JSON.
#include "bulwark/actors/declared_messages.hpp"

#include <gmock/gmock.h>

#include <caf/all.hpp>
#include <map>
#include <set>

#include "bulwark/actors/json_value.hpp"
#include "bulwark/actors/packed.hpp"
#include "bulwark/testkit/deterministic_system.hpp"

namespace depot {

enum class size : std::uint8_t { small, large };
struct item {
  std::string name{};
  std::int8_t pieces = 1;
  size how = size::small;
  friend bool operator==(const item&, const item&) = default;
};
BULWARK_FIELDS(item)

struct order {
  std::vector<item> items{};
  std::map<std::string, double> prices{};
  std::set<std::uint64_t> numbers{};
  std::chrono::milliseconds within{};
  bool is_gift = false;
  friend bool operator==(const order&, const order&) = default;
};
struct nothing {};
struct note {
  std::string text{};
};
struct longer_note {
  std::string text{};
  int stars = 0;
};
struct folder {
  std::vector<folder> inside{};
};
struct by_hand {
  std::string text{};
  int stars = 0;
};
BULWARK_OBJECT(by_hand, BULWARK_FIELD(text), BULWARK_FIELD(stars))

}  // namespace depot

BULWARK_MESSAGES(depot, 1100, order, nothing, note, longer_note, folder, std::vector<order>)

namespace bulwark {
namespace {

using testing::HasSubstr;
using testing::ThrowsMessage;
using object = json_value::object;
using list = json_value::list;

depot::order some_order() {
  return {{{"nut", -3, depot::size::large}}, {{"nut", 0.5}}, {~0ULL}, std::chrono::milliseconds{7}, true};
}

TEST(declared_messages, are_numbered_by_their_places) {
  EXPECT_EQ(+caf::type_id<depot::order>::value, caf::first_custom_type_id + 1100);
  EXPECT_EQ(+caf::type_id<std::vector<depot::order>>::value, caf::first_custom_type_id + 1105);
  EXPECT_EQ(std::string{caf::type_name<depot::note>::value}, "depot::note");
}

TEST(declared_messages, can_travel_without_being_added_by_hand) {
  testkit::deterministic_system world;
  auto sent = caf::make_message(some_order(), depot::nothing{});
  std::string bytes;
  ASSERT_TRUE(detail::append_by_caf(&world.system(), bytes, sent));
  std::string_view in = bytes;
  caf::message received;
  ASSERT_TRUE(detail::take_by_caf(&world.system(), in, received));
  EXPECT_EQ(received.get_as<depot::order>(0), some_order());
}

TEST(declared_messages, have_the_bytes_that_the_old_way_gives) {
  EXPECT_EQ(pack(depot::longer_note{"a", 3}), pack(depot::by_hand{"a", 3}));
}

TEST(declared_messages, may_get_more_fields) {
  EXPECT_EQ(unpack<depot::longer_note>(pack(depot::note{"a"})).text, "a");
  EXPECT_EQ(unpack<depot::note>(pack(depot::longer_note{"a", 0})).text, "a");
  EXPECT_THAT(
      [] {
        return unpack<depot::note>(pack(depot::longer_note{"a", 3}));
      },
      ThrowsMessage<std::runtime_error>(HasSubstr("depot::note")));

  depot::note older{"a"};
  depot::longer_note newer{"", 5};
  std::string bytes;
  ASSERT_TRUE(detail::append_by_caf(nullptr, bytes, older));
  std::string_view in = bytes;
  ASSERT_TRUE(detail::take_by_caf(nullptr, in, newer));
  EXPECT_EQ(newer.text, "a");
  EXPECT_EQ(newer.stars, 5);
}

TEST(declared_messages, are_refused_by_name_where_ids_overlap) {
  const auto block = [](std::string_view name, int begin, int end) {
    return detail::declared_block{name, static_cast<caf::type_id_t>(caf::first_custom_type_id + begin),
                                  static_cast<caf::type_id_t>(caf::first_custom_type_id + end)};
  };
  EXPECT_EQ(detail::find_overlap(block("a", 1000, 1003), block("b", 1003, 1004)), "");
  EXPECT_THAT(detail::find_overlap(block("a", 1000, 1003), block("b", 1002, 1004)),
              HasSubstr("a (1000 to 1002) and of b (1002 to 1003)"));
}

TEST(json, has_the_names_of_the_fields_and_reads_what_it_wrote) {
  const auto written = as_json(some_order());
  std::vector<std::string> names;
  for (const auto& field : std::get<object>(written.is)) names.push_back(field.name);
  EXPECT_THAT(names, testing::ElementsAre("items", "prices", "numbers", "within", "is_gift"));
  EXPECT_EQ(from_json<depot::order>(written), some_order());
  EXPECT_EQ(from_json<depot::item>({object{}}).pieces, 1);
}

TEST(json, names_the_field_that_does_not_fit) {
  const auto problem_of = [](const json_member& wrong) -> std::string {
    try {
      static_cast<void>(from_json<depot::order>({object{{"items", {list{{object{}}, {object{wrong}}}}}}}));
    } catch (const json_mismatch& problem) {
      return problem.what();
    }
    return "none";
  };
  EXPECT_EQ(problem_of({"pieces", as_json(128)}), "items[1].pieces: expected a whole number, -128 to 127");
  EXPECT_EQ(problem_of({"pieces", as_json(1.5)}), "items[1].pieces: expected a whole number, -128 to 127");
  EXPECT_EQ(problem_of({"how", as_json(-1)}), "items[1].how: expected a whole number, 0 to 255");
  EXPECT_EQ(problem_of({"name", {}}), "items[1].name: expected a string");
  EXPECT_EQ(problem_of({"colour", {}}),
            "items[1].colour: there is no such field; expected name, pieces, how");
  EXPECT_EQ(problem_of({"pieces", as_json(-128)}), "none");
}

TEST(json, describes_a_type_that_contains_itself_and_refuses_one_without_names) {
  EXPECT_EQ(std::get<object>(json_schema<depot::folder>().is).size(), 3u);
  EXPECT_THAT([] { return json_schema<depot::by_hand>(); },
              ThrowsMessage<std::invalid_argument>(HasSubstr("depot::by_hand has no JSON representation")));
}

}  // namespace
}  // namespace bulwark
