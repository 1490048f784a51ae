// SPDX-License-Identifier: BSD-3-Clause
// Goal: services get their settings without global variables, also from options.
#include "bulwark/bulwark.hpp"
#include "web_cluster.hpp"

namespace configured {
struct visits {
  int count = 0;
};
struct greet {
  using answer = std::string;
};
}  // namespace configured
BULWARK_MESSAGES(configured, 2910, visits, greet)

namespace configured {

using namespace bulwark;
using namespace std::chrono_literals;
using std::string;

caf::behavior greeting(keyed_actor<visits>* self, const string& word, int times, const services& names) {
  return handlers(self, [self, &word, times, names](greet) {
    return word + ' ' + self->key() + ' ' + std::to_string(times * names.node());
  });
}

// Earlier releases made each parameter from the services.
caf::behavior with_clients(keyed_actor<visits>* self, const job_queue&, const services& names) {
  return handlers(self, [names](greet) { return std::to_string(names.node()); });
}

TEST(configured_parts, services_take_arguments_and_lambdas_with_captures) {
  const string word(30, 'w');
  string option = "early";
  const auto keyed_lambda = [word](keyed_actor<visits>* self, int step) {
    return handlers(self,
                    [self, &word, step](greet) { return word + std::to_string(self->kept().count += step); });
  };
  const auto lambda = [word](service_actor* self, const services& names) {
    return handlers(self, [&word, names](greet) { return word + std::to_string(names.node()); });
  };
  const application app{.parts = {keyed_service("plain", greeting, "hello", 2),
                                  keyed_service("braces", greeting, {.idle = 1s}, std::ref(option), 3),
                                  keyed_service("lambda", keyed_lambda, 5), service("instance", lambda),
                                  keyed_service("clients", with_clients),
                                  durable_jobs({worker_for<greet>([](greet) { return string{}; })}),
                                  isolated_service("isolated", lambda)}};
  option = "late";
  testkit::test_cluster cluster{1, app};
  const auto names = cluster.node(1).services();
  EXPECT_EQ(cluster.call(names.keyed("plain")["ada"], greet{}), "hello ada 2");
  EXPECT_EQ(cluster.call(names.keyed("braces")["bob"], greet{}), "late bob 3");
  EXPECT_EQ(cluster.call(names.keyed("lambda")["cyd"], greet{}), word + "5");
  EXPECT_EQ(cluster.call(*names.router("instance"), greet{}), word + "1");
  EXPECT_EQ(cluster.call(*names.router("isolated"), greet{}), word + "1");
  EXPECT_EQ(cluster.call(names.keyed("clients")["dee"], greet{}), "1");
}

TEST(configured_parts, a_node_runs_the_parts_that_follow_from_its_options) {
  string word = "default";
  const application app{.parts = parts_from_options([&] {
                          return std::vector{http_front({rest::keyed<greet>("GET /{key}", "greeting")}),
                                             keyed_service("greeting", greeting, word, 0)};
                        })};
  word = "chosen";
  testkit::test_cluster cluster{3, app};
  cluster.restart(2);
  cluster.wait_until_stable();
  EXPECT_EQ(cluster.node(2).get("/ada").body, R"("chosen ada 0")");
}

TEST(configured_parts, options_cannot_decide_what_is_stored) {
  string name = "first";
  const auto parts = parts_from_options([&] { return std::vector{keyed_service(name, greeting, "", 0)}; });
  name = "second";
  testkit::test_cluster cluster{1, {}};
  EXPECT_THAT([&] { parts.front().prepare(cluster.node(1).services()); },
              testing::ThrowsMessage<std::invalid_argument>(testing::HasSubstr("first")));
}

TEST(configured_parts, options_cannot_add_a_frontend_and_an_exception_stops_the_node) {
  testkit::test_cluster cluster{1, {}};
  for (const string mistake : {"--http-", "no such file"}) {
    bool has_options = false;
    const auto parts = parts_from_options([&]() -> std::vector<application_part> {
      if (!has_options) return {};
      if (mistake == "no such file") throw std::runtime_error{mistake};
      return {http_front({rest::keyed<greet>("GET /{key}", "greeting")})};
    });
    has_options = true;
    EXPECT_THAT([&] { parts.front().prepare(cluster.node(1).services()); },
                testing::ThrowsMessage<std::invalid_argument>(testing::HasSubstr(mistake)));
  }
}

}  // namespace configured
