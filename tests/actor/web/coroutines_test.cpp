// SPDX-License-Identifier: BSD-3-Clause
// Goal: routes, keyed handlers, transactions, jobs and workflow steps can be coroutines, whose captures stay
// valid. Method: one request passes through all of them in a simulated cluster.
#include "bulwark/bulwark.hpp"
#include "web_cluster.hpp"

#if BULWARK_HAS_COROUTINES

namespace awaiting {
struct diary {
  std::string text{};
};
struct write_down {
  using answer = std::string;
  std::string text{};
};
}  // namespace awaiting
BULWARK_MESSAGES(awaiting, 2900, diary, write_down)

namespace awaiting {

using namespace bulwark;
using namespace std::chrono_literals;
using std::string;

application awaiting_application(const string& mark) {
  const auto keep_diary = [mark](keyed_actor<diary>* self) {
    return handlers(self, [self, mark](write_down request) -> later<string> {
      co_await wait_for(10ms);
      self->kept().text += request.text + mark;
      if (request.text == "throw") throw std::runtime_error{"broken"};
      co_return self->kept().text;
    });
  };
  const auto work = [mark](write_down job) -> later<string> {
    co_await wait_for(10ms);
    co_return job.text + mark;
  };
  const auto run_workflow = [mark](workflow& flow, const write_down& input) {
    const auto key = flow.keyed("diary")["a"];
    const auto text = flow.step("wait", [&flow, mark, input]() -> later<string> {
      const auto idempotency_key = flow.idempotency_key();
      co_await wait_for(10ms);
      EXPECT_EQ(flow.idempotency_key(), idempotency_key);
      co_return input.text + mark;
    });
    return flow.transact("write", {key}, [key, text](transaction current) -> later<string> {
      co_await current.ask(key, write_down{text});
      co_return co_await current.ask(key, write_down{"."});
    });
  };
  const auto route = [mark](write_down message, rest::request call) -> later<string> {
    const job_queue jobs{call.names};
    co_await jobs.submit("job", message);
    const auto text = co_await jobs.result<write_down>("job", 5s);
    const workflow_client workflows{call.names};
    co_await workflows.start("flow", write_down{text});
    co_return co_await workflows.result<write_down>("flow", 5s) + mark;
  };
  const auto fail = [](write_down message) -> later<string> {
    co_await wait_for(10ms);
    throw json_mismatch{"text", message.text};
  };
  return {.parts = {keyed_service("diary", keep_diary), transactions(),
                    durable_jobs({worker_for<write_down>(work)}),
                    durable_workflows({workflow_for<write_down>(run_workflow)}),
                    http_front({rest::route("POST /all", route), rest::route("POST /fail", fail),
                                rest::keyed<write_down>("POST /diaries/{key}", "diary")})}};
}

TEST(awaiting_parts, every_kind_of_handler_can_be_a_coroutine) {
  const string mark(40, '-');
  testkit::test_cluster cluster{3, awaiting_application(mark)};
  const auto node = cluster.node(2);
  EXPECT_EQ(node.post("/all", R"({"text": "a"})").body, "\"a" + mark + mark + mark + '.' + mark + mark + '"');
  EXPECT_EQ(node.post("/fail", R"({"text": "a"})").status, 400u);
  EXPECT_EQ(node.post("/diaries/b", R"({"text": "throw"})").status, 504u);
  EXPECT_EQ(node.post("/diaries/b", R"({"text": "b"})").body, "\"b" + mark + '"');
}

TEST(awaiting_parts, a_fake_server_can_be_a_coroutine) {
  const string mark(40, '-');
  testkit::test_cluster cluster{1, {}};
  const auto respond = [mark](outgoing_request) -> later<incoming_response> {
    co_await wait_for(10ms);
    co_return incoming_response{200, mark};
  };
  const auto call = deferred([&] { return http_client::fake(respond).send({.url = "http://a/"}); });
  EXPECT_EQ(cluster.node(1).await(call).body, mark);
}

}  // namespace awaiting

#endif
