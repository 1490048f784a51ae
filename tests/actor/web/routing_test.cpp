// SPDX-License-Identifier: BSD-3-Clause
// Goal: all spellings of a URL reach the same route and the same guard, and ambiguous routes are reported.
// Method: seeded random paths are sent in their plain spelling and in random equivalent ones.
#include <random>

#include "frontends/url_text.hpp"
#include "web_cluster.hpp"

namespace web {
namespace {

rest::endpoint named_route(const std::string& path) {
  return rest::route("GET " + path, [path](const rest::request& call) {
    return path + ' ' + nlohmann::json(call.path).dump();
  });
}

rest::endpoint closed_route(const std::string& path) {
  return named_route(path).allow_if([path](const rest::request&) { return refuse(403, path); });
}

std::vector<http_route> stock_route(const services&) {
  return {{.method = "GET", .path = "/stock/{key}", .call = [](const http_call& call) {
             return as_json(call.key);
           }}};
}

std::string respelled(std::string_view path, std::mt19937& random) {
  constexpr std::array detours{"/.", "/%2e", "/x/..", "/staff/%2E."};
  std::string spelling;
  for (const char byte : path) {
    if (byte == '/' && random() % 4 == 0) spelling += detours.at(random() % detours.size());
    if (byte == '/' || random() % 2 == 0) {
      spelling += byte;
    } else {
      const auto escaped = fronts::percent_encode({&byte, 1}, [](unsigned char) { return false; });
      spelling += random() % 2 == 0 ? escaped : fronts::ascii_lowercase(escaped);
    }
  }
  return spelling;
}

TEST(route_matching, equivalent_spellings_reach_the_same_route_and_guard) {
  const std::vector<std::string> closed{"/lists/staff", "/stock/staff",       "/lists/größen",
                                        "/lists/~a:b",  "/lists/{name}.json", "/docs/staff/{rest...}"};
  std::vector<http_offer> routes{named_route("/docs/{rest...}"), named_route("/lists/{key}"), stock_route,
                                 named_route("/~a:b/{key}")};
  for (const auto& path : closed) routes.emplace_back(closed_route(path));
  const auto hook = [](const services&, const http_request& request) {
    return request.target.starts_with("/~a:b/") ? "" : "ann";
  };
  test_cluster cluster{1, {.parts = {http_front(routes, {.authenticate = hook})}}};
  const auto node = cluster.node(1);
  constexpr std::array words{"lists", "stock", "docs", "~a:b", "staff", "größen", "a.json", ""};
  std::set<std::string> seen;
  for (int seed = 0; seed < sized(600, 20'000); ++seed) {
    std::mt19937 random(seed);
    auto path = '/' + std::string{words.at(random() % 4)};
    for (auto depth = 1 + random() % 2; depth > 0; --depth)
      path.append("/").append(words.at(random() % words.size()));
    const auto spelling = respelled(path, random);
    const auto expected = status_and_body(node, {"GET", path});
    ASSERT_EQ(status_and_body(node, {"GET", spelling}), expected) << "seed " << seed << ": " << spelling;
    seen.insert(expected);
  }
  for (const auto& path : closed)
    EXPECT_THAT(seen, Contains(R"(403 {"outcome":"refused","error":")" + path + "\"}"));
  EXPECT_THAT(seen, Contains(testing::StartsWith("401")));
  for (const auto* path : {"/docs/staff%2Fa", "/docs/a%2f..%2Fb", "/docs/..%2Flists/a"})
    EXPECT_EQ(node.get(path).status, 404u);
  EXPECT_EQ(node.get("/docs/a%2Fb").body, node.get("/docs/a/b").body);
  EXPECT_EQ(node.get("/stock/st%2561ff").body, R"("st%61ff")");
  EXPECT_EQ(node.post("/lists/staff").allowed_methods, "GET, HEAD");
}

TEST(route_matching, twins_are_rejected_and_ties_are_reported) {
  EXPECT_THAT(
      [] {
        http_routes({{.path = "/users/{name}"}, {.path = "/%75sers/{id}"}});
      },
      testing::ThrowsMessage<std::invalid_argument>(HasSubstr("/users/{name}")));
  test_cluster cluster{1, {.parts = {http_front({named_route("/a/{x}"), named_route("/{y}/b")})}}};
  EXPECT_THAT(cluster.node(1).warnings(),
              Contains(testing::Field(&node_warning::text, HasSubstr("GET /{y}/b loses to /a/{x}"))));
  EXPECT_THAT(cluster.node(1).get("/a/b").body, HasSubstr("/a/{x}"));
}

}  // namespace
}  // namespace web
