// SPDX-License-Identifier: BSD-3-Clause
// Goal: a whole application runs in virtual time, including the routes of its frontends. An idempotency key
// keeps a plain service from executing a request twice.
// Method: the application's parts run on a node_in_memory.
#include <gmock/gmock.h>

#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/cluster_node.hpp"
#include "bulwark/consensus/node_in_memory.hpp"
#include "bulwark/parts/durable_jobs.hpp"
#include "bulwark/parts/http_front.hpp"
#include "bulwark/parts/service.hpp"
#include "bulwark/testkit/matchers.hpp"
#include "bulwark/testkit/started.hpp"
#include "frontends/stored_responses.hpp"
#include "post_office.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;
using post_office::parcel;

caf::behavior stamping(service_actor* self, std::uint32_t* stamped) {
  return handlers(self, [stamped](const parcel& request) -> later<std::string> {
    if (++*stamped <= request.failures) return caf::make_error(service_error::overloaded);
    return wait_for(request.takes).then([request, number = *stamped] {
      return request.to + std::to_string(number);
    });
  });
}

std::string carry(const parcel& request, const job_attempt& attempt) {
  if (attempt.number <= request.failures) throw std::runtime_error{"dropped"};
  return "at " + request.to;
}

class application_test : public testing::Test {
 protected:
  template <class T>
  T within(duration length, const later<T>& task) {
    const auto response = testkit::started(world.system(), task);
    tree.advance(length);
    return response->value.value();
  }
  later<std::string> post(const std::string& body, const std::string& key) const {
    return routes.answer({"POST", "/services/stamp/parcel", body, key}).then([](const http_answer& response) {
      return std::to_string(response.status) + ' ' + response.body;
    });
  }

  testkit::deterministic_system world{consensus::add_cluster_messages};
  std::uint32_t stamped = 0;
  consensus::node_in_memory node{
      world.system(),
      {service("stamp", stamping, &stamped), http_front({}),
       durable_jobs({worker_for<parcel>(carry, {.workers = 1, .crashes_worker = true})})}};
  testkit::observed_tree tree{world, node.tree()};
  const http_routes routes{offer<parcel>("stamp")(node.names()), "post",
                           node.names().own_state(given_answers_state().name)};
};

TEST_F(application_test, a_job_may_crash_its_worker_and_is_tried_again) {
  const job_queue jobs{node.names()};
  EXPECT_TRUE(within(1s, jobs.submit("a", parcel{.to = "Ada", .failures = 1})));
  EXPECT_EQ(within(5s, jobs.result<parcel>("a", 5s)), "at Ada");
  EXPECT_THAT(tree, testkit::InOrder(testkit::Crashed("jobs/parcel-1", testkit::Reason("dropped"))));
}

TEST_F(application_test, the_time_of_a_job_counts_from_when_it_is_sent) {
  const job_queue jobs{node.names()};
  const auto submit = jobs.submit("a", parcel{}, {.after = 10s});
  tree.advance(20s);
  within(5s, submit);
  EXPECT_EQ(within(1s, jobs.find("a")).state, consensus::jobs::job_state::waiting);
}

TEST_F(application_test, a_plain_service_works_once_for_an_idempotency_key) {
  const std::string slow = R"({"to": "a", "takes": 3000, "failures": 1})";
  EXPECT_THAT(within(2s, post(slow, "k")), testing::StartsWith("503"));
  const auto first = testkit::started(world.system(), post(slow, "k"));
  tree.advance(1s);
  EXPECT_THAT(within(3s, post(slow, "k")),
              testing::AllOf(testing::StartsWith("504"), testing::HasSubstr("is still in progress")));
  EXPECT_EQ(first->value, R"(200 "a2")");
  EXPECT_EQ(within(1s, post(slow, "k")), R"(200 "a2")");
  EXPECT_EQ(within(4s, post(slow, "other")), R"(200 "a3")");
}

TEST(stored_responses, forgets_the_oldest_beyond_its_bounds) {
  fronts::stored_responses table;
  for (std::size_t id = 0; id <= table.count_max; ++id)
    table.apply(fronts::begin_once{std::to_string(id), 1});
  EXPECT_EQ(table.apply(fronts::begin_once{"1", 2}).attempt, 1u);
  EXPECT_EQ(table.apply(fronts::begin_once{"0", 2}).attempt, 2u);
  EXPECT_FALSE(table.apply(fronts::end_once{"0", {1, 200}})) << "that attempt was forgotten";
  for (int id = 60'000; id < 60'300; ++id)
    table.apply(fronts::end_once{std::to_string(id), {1, 200, std::string(table.body_bytes_max, 'x')}});
  EXPECT_EQ(table.bytes, table.bytes_max);
  EXPECT_EQ(table.by_key.size(), table.by_place.size());
}

}  // namespace
}  // namespace bulwark::test
