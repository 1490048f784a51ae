// SPDX-License-Identifier: BSD-3-Clause
// Goal: a body is read as it was meant or is rejected, JSON that was written can be read, and every request
// gets an answer.
#include "frontends/json_text.hpp"
#include "web_cluster.hpp"

namespace web {

struct signup {
  std::string name{};
  bool agrees = false;
  std::optional<std::int64_t> id{};
  std::vector<int> tags{};
};
BULWARK_FIELDS(signup)

namespace {

using testing::StartsWith;

rest::endpoint echo_signup(const std::string& pattern) {
  return rest::route(pattern, [](const signup& given) { return given; });
}

template <class T>
T written_and_read(const T& value) {
  return from_json<T>(read_json(json_text_of(as_json(value))));
}

TEST(request_bodies, forms_are_read_and_other_formats_are_named) {
  test_cluster cluster{1, web_application({echo_signup("POST /a"), echo_signup("DELETE /a")})};
  const auto node = cluster.node(1);
  const std::string form = "application/x-www-form-urlencoded";
  const std::vector<std::array<std::string, 3>> cases{
      {form, "name=Zo%C3%AB+1&agrees=on&id=&tags=1&tags=2",
       R"(200 {"name":"Zoë 1","agrees":true,"id":null,"tags":[1,2]})"},
      {form, R"({"name":"a=b"})", R"(200 {"name":"a=b")"},
      {form, "agrees=0&agrees=1", R"(200 {"name":"","agrees":true)"},
      {form, "t[]=1", R"(400 {"outcome":"refused","error":"t[]: there is no)"},
      {form, "name=a&name=b", "400"},
      {form, "nmae=a", "400"},
      {form, "tags=", "400"},
      {form, "name=Zo%EB", "400"},
      {form + "; charset=ISO-8859-1", "name=Zo%EB", "415"},
      {"multipart/form-data; boundary=a", "--a--", "415"},
      {"application/json", std::string{"{}\0{}", 5}, "400"}};
  for (const auto& [type, body, expected] : cases)
    EXPECT_THAT(status_and_body(node, {"POST", "/a", body, "", {{"Content-Type", type}}}),
                StartsWith(expected))
        << body;
  EXPECT_EQ(send(node, {"POST", "/a", "{}", "", {{"Content-Encoding", "gzip"}}}).status, 415u);
  EXPECT_EQ(send(node, {"DELETE", "/a", R"({"name":"lamp"})"}).status, 400u);
  EXPECT_THAT(status_and_body(node, {"DELETE", "/a?&name=50%off", "{}"}),
              StartsWith(R"(200 {"name":"50%off")"));
}

TEST(request_bodies, large_integers_are_strings_by_option) {
  test_cluster cluster{1, web_application({echo_signup("POST /a"), echo_signup("GET /a")},
                                          {.json = {.quotes_64_bit_integers = true}})};
  const auto node = cluster.node(1);
  const std::string expected = R"({"name":"","agrees":false,"id":"9007199254740993","tags":[1]})";
  EXPECT_EQ(send(node, {"POST", "/a", expected}).body, expected);
  EXPECT_EQ(send(node, {"POST", "/a", R"({"id":9007199254740993,"tags":[1]})"}).body, expected);
  EXPECT_EQ(send(node, {"GET", "/a?id=9007199254740993&tags=1"}).body, expected);
  EXPECT_EQ(send(node, {"POST", "/a", R"({"id":"9223372036854775808"})"}).status, 400u);
  EXPECT_THAT(node.get("/openapi.json").body, HasSubstr(R"("type":"string","format":"int64")"));
}

TEST(request_bodies, extreme_values_can_be_sent_back) {
  using time = std::chrono::system_clock::time_point;
  for (const auto value : {time::min(), time::min() + 1ns, time{-1ns}, time::max() - 1ns, time::max()})
    EXPECT_EQ(written_and_read(value), value);
  EXPECT_EQ(written_and_read(-std::numeric_limits<double>::infinity()),
            std::numeric_limits<double>::lowest());
  EXPECT_EQ(written_and_read(std::numeric_limits<float>::infinity()), std::numeric_limits<float>::max());
  json_style{.reads_irregular_values = true}.apply([] {
    EXPECT_EQ(written_and_read(colour{7}), colour{7});
    EXPECT_TRUE(std::isnan(written_and_read(std::nan(""))));
  });
  EXPECT_THROW(written_and_read(colour{7}), json_mismatch);
}

TEST(responses, a_replay_has_the_shared_body_of_the_first) {
  const auto receipt = [] { return http_answer{.shared_body = std::make_shared<const std::string>("1")}; };
  test_cluster cluster{1, web_application({rest::route("POST /receipts", receipt)})};
  for (int attempt = 0; attempt < 2; ++attempt)
    EXPECT_EQ(status_and_body(cluster.node(1), {"POST", "/receipts", "", "once"}), "200 1");
}

TEST(responses, a_handler_that_ignores_its_deadline_fails_at_the_answer_limit) {
  const auto dawdle = [] {
    return later<done>{[](const asking& context, const later<done>::taker& callback) {
      wait_for(4s).start(context.self, callback);
    }};
  };
  test_cluster cluster{1, web_application({rest::route("GET /late", dawdle)}, {.answer_limit = 2s})};
  // The late answer to each request arrives while the next one waits.
  for (int attempt = 0; attempt < 3; ++attempt)
    EXPECT_EQ(send(cluster.node(1), {"GET", "/late"}).status, 504u);
}

}  // namespace
}  // namespace web
