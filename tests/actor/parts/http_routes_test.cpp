// SPDX-License-Identifier: BSD-3-Clause
// Goal: a JSON request reaches its actor or job, and the HTTP status distinguishes done, not done, unknown
// and refused.
// Method: the routes of a frontend run without sockets, in virtual time.
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/replicated_jobs.hpp"
#include "bulwark/parts/http_front.hpp"
#include "post_office.hpp"
#include "virtual_nodes.hpp"

namespace bulwark::test {
namespace {

using post_office::parcel;
using testing::AllOf;
using testing::HasSubstr;
using testing::StartsWith;

caf::behavior at_the_counter(service_actor* self, bool) {
  return handlers(self, [](const parcel& request) -> later<std::string> {
    if (request.to == "busy") return caf::make_error(service_error::overloaded);
    if (request.to == "lost") return caf::make_error(service_error::hung);
    if (request.to == "wrong") return caf::make_error(job_error::put_aside);
    return "to " + request.to;
  });
}

class http_routes_test : public virtual_nodes<consensus::jobs::replicated_job_table> {
 protected:
  ~http_routes_test() override { kill_now(counter); }

  std::vector<http_route> offered() {
    auto result = job_routes<parcel>(job_queue{state});
    result.push_back(actor_route<parcel>("/post", counter));
    return result;
  }
  std::string call(const http_request& request) {
    const auto response = await(routes.answer(request)).value.value();
    return std::to_string(response.status) + ' ' + response.body;
  }
  std::string post(const std::string& body) { return call({"POST", "/post/parcel", body}); }

  const caf::actor counter = world.system().spawn(at_the_counter, true);
  const http_routes routes{offered()};
};

TEST_F(http_routes_test, the_status_says_what_became_of_a_request) {
  EXPECT_EQ(post(R"({"to": "Zo\u00eb \"<b>\"\n"})"), R"(200 "to Zoë \"<b>\"\n")");
  EXPECT_EQ(post(""), R"(200 "to ")");
  EXPECT_THAT(post(R"({"to": "busy"})"), StartsWith(R"(503 {"outcome":"not_done")"));
  EXPECT_THAT(post(R"({"to": "lost"})"), StartsWith(R"(504 {"outcome":"unknown")"));
  EXPECT_THAT(post(R"({"to": "wrong"})"), StartsWith(R"(422 {"outcome":"refused")"));
}

TEST_F(http_routes_test, what_is_wrong_with_a_request_is_named) {
  EXPECT_THAT(post(R"({"to": 4})"), AllOf(StartsWith("400"), HasSubstr(R"("field":"to")")));
  EXPECT_THAT(post(R"({"failures": -1})"), HasSubstr("failures: expected a whole number, 0 to 4294967295"));
  EXPECT_THAT(post(R"({"from": ""})"), HasSubstr("expected to, takes, failures"));
  EXPECT_THAT(post("{\"to\": \"\xff\"}"), AllOf(StartsWith("400"), HasSubstr("line 1, column 9")));
  EXPECT_THAT(post(std::string(100'000, '[') + std::string(100'000, ']')), HasSubstr("nested deeper"));
  EXPECT_THAT(call({"GET", "/post/parcel"}), StartsWith("405"));
  EXPECT_THAT(call({"POST", "/post/letter"}), StartsWith("404"));
  EXPECT_THAT(call({"POST", "/jobs/parcel?after_ms=soon"}), HasSubstr(R"("field":"after_ms")"));
  EXPECT_THAT(call({"POST", "/jobs/parcel?when=1"}), HasSubstr(R"("field":"when")"));
  EXPECT_THAT(call({"GET", "/jobs/parcel/%4"}), StartsWith("400"));
}

TEST_F(http_routes_test, unknown_fields_can_be_ignored_within_maps_and_lists) {
  using shelves = std::map<std::string, std::vector<parcel>>;
  const auto first_address = [](const http_call& request) -> later<json_value> {
    return as_json(from_json<shelves>(request.body).at("top").at(0).to);
  };
  const http_routes lenient{{ignoring_unknown_fields(
      {.path = "/", .request_schema = json_schema<shelves>(), .call = first_address})}};
  EXPECT_EQ(await(lenient.answer({"POST", "/", R"({"top": [{"from": "Bob", "to": "Ada"}]})"})).value->body,
            R"("Ada")");
}

TEST_F(http_routes_test, an_idempotency_key_is_honoured_or_refused_and_never_passed_over) {
  EXPECT_THAT(call({"POST", "/post/parcel", "{}", "k"}),
              AllOf(StartsWith("400"), HasSubstr("Idempotency-Key")));
  EXPECT_EQ(call({"POST", "/jobs/parcel", "{}", "a/b"}), R"(200 {"id":"a/b","is_new":true})");
  EXPECT_EQ(call({"POST", "/jobs/parcel", "{}", "a/b"}), R"(200 {"id":"a/b","is_new":false})");
}

TEST_F(http_routes_test, the_result_of_a_job_can_be_waited_for) {
  EXPECT_THAT(call({"GET", "/jobs/parcel/a%2Fb"}), StartsWith("404"));
  call({"POST", "/jobs/parcel", R"({"to": "Ada"})", "a/b"});
  EXPECT_THAT(call({"GET", "/jobs/parcel/a%2Fb?wait_ms=100"}), HasSubstr(R"("state":"ready")"));
  start(1, consensus::jobs_child(ties(1), {worker_for<parcel>([this](const parcel& request) {
                                   return ask(counter, std::chrono::seconds{1}, request);
                                 })}));
  EXPECT_THAT(call({"GET", "/jobs/parcel/a%2Fb?wait_ms=1000"}), HasSubstr(R"("result":"to Ada")"));
}

TEST_F(http_routes_test, the_openapi_page_has_the_fields_of_the_messages) {
  EXPECT_THAT(call({"GET", "/openapi.json"}),
              AllOf(HasSubstr(R"("/jobs/parcel/{key}":{"get")"), HasSubstr(R"("to":{"type":"string"})")));
  auto twice = offered();
  twice.push_back(twice.back());
  EXPECT_THROW(http_routes{twice}, std::invalid_argument);
}

}  // namespace
}  // namespace bulwark::test
