// SPDX-License-Identifier: BSD-3-Clause
// Goal: optionals, variants, named enums, times, number keys and bytes work in JSON, between nodes, on disk
// and across releases.
#include "bulwark/actors/core/random.hpp"
#include "frontends/json_text.hpp"
#include "frontends/unknown_fields.hpp"
#include "parts/stored_value_json.hpp"
#include "web_cluster.hpp"

namespace web {

namespace older {
enum class size : std::uint8_t { small, large };
BULWARK_ENUM(size, small, large)
struct line {
  int cents = 0;
};
BULWARK_FIELDS(line)
struct bill {
  std::optional<line> first{};
  std::variant<int, line> second{};
};
BULWARK_FIELDS(bill)
}  // namespace older

namespace newer {
enum class size : std::uint8_t { small, medium, large };
BULWARK_ENUM(size, small, medium, large)
struct line {
  int cents = 0;
  std::optional<std::string> remark{};
};
BULWARK_FIELDS(line)
struct bill {
  std::optional<line> first{};
  std::variant<int, line, card> second{};
};
BULWARK_FIELDS(bill)
}  // namespace newer

struct tree {
  std::vector<std::variant<int, tree>> children{};
};
BULWARK_FIELDS(tree)

struct percent {
  int value = 0;
};

}  // namespace web

template <>
struct bulwark::json_converter<web::percent> {
  static json_value write(const web::percent& share) { return {std::to_string(share.value) + '%'}; }
  static web::percent read(const json_value& json) { return {std::stoi(from_json<std::string>(json))}; }
  static json_value schema() { return json_schema<std::string>(); }
};

namespace web {
namespace {

template <class T>
std::string through_json(const std::string& text) try {
  return json_text_of(as_json(from_json<T>(read_json(text))));
} catch (const json_mismatch& problem) {
  return problem.what();
}

template <class Written, class Reader>
std::string conflict() {
  return find_incompatibility(form_of<Written>()->root(), form_of<Reader>()->root());
}

TEST(ordinary_types, they_survive_json_and_storage) {
  EXPECT_EQ(through_json<sample>(full_sample), full_sample);
  EXPECT_THAT(through_json<sample>(R"({"maybe":null})"),
              HasSubstr(R"("maybe":null,"payment":{"type":"none","value":null})"));
  const auto stored = pack(from_json<sample>(read_json(full_sample)));
  EXPECT_EQ(json_text_of(as_json(unpack<sample>(stored))), full_sample);
  EXPECT_EQ(json_text_of(stored_value_as_json(stored)), full_sample);
  for (auto cut = stored; !cut.bytes.empty();) {
    cut.bytes.pop_back();
    sample ignored;
    EXPECT_FALSE(
        bulwark::detail::form_reader(cut.bytes, nullptr).follow(ignored, &form_of<sample>()->root()));
  }
  const tree nested{{1, tree{{2, 3}}}};
  EXPECT_EQ(json_text_of(stored_value_as_json(pack(nested))),
            json_text_of(as_json(unpack<tree>(pack(nested)))));
  EXPECT_EQ(through_json<std::vector<percent>>(R"(["5%"])"), R"(["5%"])");
  EXPECT_EQ(through_json<std::vector<std::uint8_t>>("[1,2]"), "[1,2]");
  EXPECT_EQ(through_json<request_outcome>("1"), "1");
}

TEST(ordinary_types, bad_json_names_its_field) {
  const std::map<std::string, std::string> cases{
      {R"({"shade":"blue"})", "shade: expected one of: red, green"},
      {R"({"shade":1})", "shade: expected one of"},
      {R"({"payment":{}})", "payment.type: expected one of: none, card, string"},
      {R"({"payment":{"type":"card","number":"1"}})", "payment.number: there is no such field"},
      {R"({"payment":{"type":"card","value":{"number":1}}})", "payment.value.number: expected a string"},
      {R"({"time":"2030-02-30T00:00:00Z"})", "time: expected an RFC 3339"},
      {R"({"time":"2030-01-01T00:00:00"})", "time: expected an RFC 3339"},
      {R"({"by_number":{"x":null}})", "by_number.x: expected a whole number"},
      {R"({"by_number":{"1":null,"01":null}})", "occurs twice"},
      {R"({"blob":"A"})", "blob: expected a string in Base64"},
      {R"({"blob":"A=AA"})", "Base64"},
      {R"({"blob":"****"})", "Base64"}};
  for (const auto& [text, problem] : cases) EXPECT_THAT(through_json<sample>(text), HasSubstr(problem));
  auto lenient = read_json(R"({"payment":{"type":"card","value":{"new":1}},"by_number":{"1":{"new":2}}})");
  const auto schema = json_schema<sample>();
  drop_unknown_fields(lenient, &schema);
  EXPECT_EQ(from_json<sample>(lenient).payment.index(), 1u);
}

TEST(ordinary_types, times_and_bytes_come_back_unchanged) {
  using time = std::chrono::system_clock::time_point;
  random_stream random{1};
  for (int round = 0; round < 2000; ++round) {
    const time moment{std::chrono::nanoseconds{static_cast<std::int64_t>(random()) / 2}};
    ASSERT_TRUE(from_json<time>(as_json(moment)) == moment) << json_text_of(as_json(moment));
    byte_string data{std::string(random.below(9), '\0')};
    for (auto& byte : data.bytes) byte = static_cast<char>(random());
    ASSERT_EQ(from_json<byte_string>(as_json(data)), data);
  }
  EXPECT_EQ(through_json<time>(R"("1969-12-31t23:30:00.5-01:30")"), R"("1970-01-01T01:00:00.500Z")");
  EXPECT_THAT(through_json<time>(R"("9999-01-01T00:00:00Z")"), HasSubstr("outside the range"));
  EXPECT_EQ(json_text_of(as_json(time::min())), R"("1677-09-21T00:12:43.145224192Z")");
  EXPECT_EQ(json_text_of(as_json(std::chrono::sys_days::max())), R"("9999-12-31T23:59:59Z")");
}

TEST(ordinary_types, they_follow_the_schema_rules) {
  EXPECT_EQ(unpack<newer::bill>(pack(older::bill{older::line{5}})).first->cents, 5);
  const auto stored = pack(newer::bill{newer::line{1, "kept"}, newer::line{2, "also kept"}});
  auto changed = unpack<older::bill>(stored, unknown_fields::ignore);
  changed.first->cents = std::get<older::line>(changed.second).cents = 9;
  auto merged = stored;
  const auto &new_form = form_of<newer::bill>()->root(), &old_form = form_of<older::bill>()->root();
  merged.bytes = restore_new_fields(new_form, stored.bytes, old_form, pack(changed).bytes);
  EXPECT_EQ(merged, pack(newer::bill{newer::line{9, "kept"}, newer::line{9, "also kept"}}));

  const auto unknown = pack(newer::bill{{}, card{}});
  EXPECT_THAT(error_sentence(bulwark::detail::read_result<older::bill>(unknown).error()),
              HasSubstr("alternative \"card\""));
  EXPECT_THAT(drop_new_fields(new_form, unknown.bytes, old_form)->problem, HasSubstr("alternative \"card\""));
  EXPECT_THAT((conflict<older::size, newer::size>()), HasSubstr("enumerator large"));
  EXPECT_THAT((conflict<older::size, colour>()), HasSubstr("enumerator red"));
  EXPECT_EQ((conflict<std::uint8_t, newer::size>()), "");
  EXPECT_NE((conflict<int, std::optional<int>>()), "");
  EXPECT_NE((conflict<std::vector<int>, std::optional<int>>()), "");
  EXPECT_NE((conflict<std::variant<int, card>, std::variant<card, int>>()), "");
}

TEST(ordinary_types, an_optional_that_an_earlier_release_left_to_caf_is_still_read) {
  packed stored{"(x)", {}};
  std::optional<int> value = 7;
  ASSERT_TRUE(bulwark::detail::append_by_caf(nullptr, stored.bytes, value));
  EXPECT_EQ(unpack<sample>(stored).maybe, 7);
}

TEST(ordinary_types, they_travel_between_nodes_and_survive_restarts) {
  test_cluster cluster{3, web_application()};
  for (const auto id : cluster.nodes())
    EXPECT_THAT(
        send(cluster.node(id), {"PUT", "/pages/a", R"({"content":)" + std::string{full_sample} + '}'}).body,
        HasSubstr(full_sample));
  for (const auto id : cluster.nodes()) cluster.kill(id);
  cluster.recover();
  EXPECT_THAT(send(cluster.node(1), {"GET", "/pages/a"}).body, HasSubstr(full_sample));
}

}  // namespace
}  // namespace web
