// SPDX-License-Identifier: BSD-3-Clause
// Goal: a coroutine has the results, outcomes, deadlines and traces of the chain of then() that it stands
// for, and nothing in its frame dangles or leaks. `tests/long coroutines` runs this with each supported
// compiler. Method: both forms run the same scripts against a server in virtual time.
#include <gmock/gmock.h>

#include <random>
#include <thread>

#include "bulwark/actors/deferred.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/testkit/deterministic_system.hpp"
#include "bulwark/testkit/started.hpp"

#if BULWARK_HAS_COROUTINES

namespace echoing {
struct echo {
  using answer = std::string;
  std::string text{};
  std::chrono::milliseconds delay{};
  int failure = 0;  ///< 1 to 3 stand for the outcomes `not_done`, `unknown` and `refused`.
};
struct relay_twice {
  using answer = std::string;
  std::string text{};
};
}  // namespace echoing
BULWARK_MESSAGES(echoing, 1300, echo, relay_twice)

namespace bulwark {
namespace coroutine_tests {

using namespace std::chrono_literals;
using echoing::echo;
using std::string;
using testing::HasSubstr;

const string long_text(100, 'x');  // The sanitizers see only strings on the heap.

caf::behavior echo_server(service_actor* self, int* requests) {
  return handlers(self, [requests](const echo& request) {
    ++*requests;
    return wait_for(request.delay).then([request]() -> later<string> {
      if (request.failure == 1) return caf::make_error(service_error::overloaded);
      if (request.failure == 2) return caf::make_error(service_error::hung);
      if (request.failure == 3) return refuse(409, "no");
      return request.text;
    });
  });
}

caf::behavior relaying(service_actor* self, const caf::actor& server, const std::shared_ptr<int>& witness) {
  return handlers(self,
                  [server, weak = std::weak_ptr{witness}](echoing::relay_twice request) -> later<string> {
                    const auto held = weak.lock();
                    const auto first = co_await ask(server, 5s, echo{request.text, 100ms});
                    if (request.text == "throw") throw std::runtime_error{"broken"};
                    co_return first + co_await ask(server, 5s, echo{request.text});
                  });
}

class coroutines : public testing::Test {
 protected:
  ~coroutines() override {
    for (const auto& actor : {server, relay}) kill_now(actor);
    world.drain();
  }

  template <class T>
  testkit::reply<T> run(const later<T>& task) {
    const auto response = testkit::started(world.system(), task);
    world.advance(10s);
    return *response;
  }

  testkit::deterministic_system world;
  int requests = 0;
  std::shared_ptr<int> witness = std::make_shared<int>();
  caf::actor server = world.system().spawn(echo_server, &requests);
  caf::actor relay = world.system().spawn(relaying, server, witness);
};

TEST_F(coroutines, a_handler_keeps_its_message_and_interleaves_requests) {
  const auto both =
      when_all(ask(relay, 5s, echoing::relay_twice{long_text}), ask(relay, 150ms, echoing::relay_twice{"b"}));
  EXPECT_EQ(run(both).value, std::tuple(long_text + long_text, string{"bb"}));
  EXPECT_EQ(witness.use_count(), 1);
}

struct scripted_step {
  later<string> task;
  bool handles_error;
};

later<string> as_coroutine(std::vector<scripted_step> script) {
  string all;
  for (const auto& step : script) {
    if (step.handles_error) {
      const auto result = co_await step.task.as_expected();
      all += result ? *result : "!";
    } else {
      all += co_await step.task;
    }
  }
  co_return all;
}

later<string> as_chain(const std::vector<scripted_step>& script, std::size_t index, const string& all) {
  if (index == script.size()) return all;
  const auto go_on = [=](const string& text) { return as_chain(script, index + 1, all + text); };
  const auto& step = script[index];
  if (!step.handles_error) return step.task.then(go_on);
  // Only the errors of the step itself may reach the fallback.
  const auto has_succeeded = std::make_shared<bool>();
  const auto chain = step.task.then([=](const string& text) {
    *has_succeeded = true;
    return go_on(text);
  });
  return (step.task.may_change() ? chain : chain.reads_only()).otherwise([=](const caf::error& error) {
    return *has_succeeded ? later<string>{error} : go_on("!");
  });
}

TEST_F(coroutines, random_scripts_end_as_their_chains_do) {
  std::mt19937 random{7};
  std::set<string> endings;
  const auto summary = [&](const later<string>& task) {
    requests = 0;
    const auto reply = run(task);
    endings.insert(reply.error ? error_sentence(*reply.error).substr(0, 12) : "value");
    return std::pair{reply.error ? error_sentence(*reply.error) : reply.value.value(), requests};
  };
  for (int round = 0; round < 300; ++round) {
    std::vector<scripted_step> script;
    for (auto count = random() % 5; count > 0; --count) {
      const int failure = random() % 3 == 0 ? static_cast<int>(1 + random() % 3) : 0;
      auto task = ask(server, 5s, echo{std::to_string(count), (random() % 2) * 70ms, failure});
      if (random() % 6 == 0) task = later<string>{"known"};
      script.push_back({random() % 3 == 0 ? task.reads_only() : task, random() % 3 == 0});
    }
    const auto expected = summary(as_chain(script, 0, "").within(150ms));
    ASSERT_EQ(summary(as_coroutine(script).within(150ms)), expected) << "in round " << round;
  }
  EXPECT_GE(endings.size(), 5u);
}

TEST_F(coroutines, no_step_starts_after_the_callers_deadline) {
  EXPECT_TRUE(run(ask(relay, 50ms, echoing::relay_twice{"a"})).error);
  EXPECT_EQ(requests, 1);
  EXPECT_EQ(witness.use_count(), 1);
}

TEST_F(coroutines, no_step_starts_after_the_caller_has_exited) {
  const auto call = [](service_actor* self, const caf::actor& target) {
    self->request(target, 5s, echoing::relay_twice{"a"}).then([](const string&) {});
  };
  const auto caller = world.system().spawn(call, relay);
  world.advance(50ms);
  kill_now(caller);
  world.advance(1s);
  EXPECT_EQ(requests, 1);
}

TEST_F(coroutines, a_killed_actor_destroys_its_frames_and_fails_their_requests) {
  const auto response = testkit::started(world.system(), ask(relay, 5s, echoing::relay_twice{long_text}));
  world.advance(50ms);
  EXPECT_EQ(witness.use_count(), 2);
  kill_now(relay);
  world.drain();
  EXPECT_EQ(witness.use_count(), 1);
  EXPECT_EQ(outcome_of(response->error.value()), request_outcome::unknown);
}

TEST_F(coroutines, an_exception_ends_the_actor) {
  EXPECT_EQ(outcome_of(run(ask(relay, 5s, echoing::relay_twice{"throw"})).error.value()),
            request_outcome::unknown);
  EXPECT_EQ(witness.use_count(), 1);
  EXPECT_TRUE(run(ask(relay, 5s, echoing::relay_twice{"a"})).error);
}

later<done> check_positive(int number) {
  if (number <= 0) co_await refuse(400, "not positive");
}

later<std::int64_t> returning(int kind) {
  co_await check_positive(kind);
  if (kind == 1) co_return 7;
  if (kind == 2) co_return refuse(404, "missing");
  if (kind == 3) co_return wait_for(1s).then([] { return std::int64_t{8}; });
  co_return {};
}

TEST_F(coroutines, it_returns_values_errors_and_other_futures) {
  EXPECT_THAT(error_sentence(run(returning(0)).error.value()), HasSubstr("not positive"));
  EXPECT_EQ(run(returning(1)).value, 7);
  EXPECT_THAT(error_sentence(run(returning(2)).error.value()), HasSubstr("missing"));
  EXPECT_EQ(run(returning(3)).value, 8);
  EXPECT_EQ(run(returning(4)).value, 0);
}

later<int> count_up(int steps) {
  int sum = 0;
  for (int step = 0; step < steps; ++step) sum += co_await later<int>{1};
  co_return sum;
}

TEST_F(coroutines, a_long_loop_does_not_grow_the_stack) { EXPECT_EQ(run(count_up(200'000)).value, 200'000); }

later<string> counted(caf::actor server, std::shared_ptr<int> attempts) {
  co_return co_await ask(server, 1s, echo{"ok", 0ms, ++*attempts < 3 ? 1 : 0});
}

TEST_F(coroutines, it_is_lazy_and_runs_once_unless_it_is_deferred) {
  const auto attempts = std::make_shared<int>();
  static_cast<void>(counted(server, attempts));
  EXPECT_EQ(attempts.use_count(), 1);
  EXPECT_THAT(error_sentence(run(counted(server, attempts).retry()).error.value()), HasSubstr("deferred"));
  EXPECT_EQ(*attempts, 0);
  EXPECT_EQ(run(deferred([=, this] { return counted(server, attempts); }).retry()).value, "ok");
  const auto once = counted(server, attempts);
  EXPECT_EQ(run(once).value, "ok");
  EXPECT_THAT(error_sentence(run(once).error.value()), HasSubstr("only once"));
}

TEST_F(coroutines, the_captures_of_a_step_live_until_its_coroutine_ends) {
  const auto step = [text = long_text]() -> later<string> {
    co_await wait_for(1s);
    co_return text;
  };
  EXPECT_EQ(run(wait_for(1s).then(step)).value, long_text);
}

TEST_F(coroutines, its_code_runs_in_the_trace_of_its_request) {
  const auto observe = []() -> later<std::vector<string>> {
    std::vector seen{request_tracing::current().trace_id()};
    co_await wait_for(1s);
    seen.push_back(request_tracing::current().trace_id());
    co_return seen;
  };
  const request_tracing::trace_context trace{5, 6};
  const later<std::vector<string>> traced{[&](asking context, const auto& callback) {
    context.trace = trace;
    observe().start(context, callback);
  }};
  EXPECT_EQ(run(traced).value, std::vector(2, trace.trace_id()));
}

caf::behavior changing_its_behaviour(service_actor* self, const string& suffix) {
  return handlers(self, [self, suffix = suffix](echoing::relay_twice request) -> later<string> {
    self->become(handlers(self, [](const echo& other) { return other.text; }));
    co_await wait_for(10ms);
    co_return request.text + suffix;
  });
}

TEST_F(coroutines, a_handler_keeps_its_captures_after_become) {
  const auto actor = world.system().spawn(changing_its_behaviour, long_text);
  EXPECT_EQ(run(ask(actor, 1s, echoing::relay_twice{"a"})).value, "a" + long_text);
  kill_now(actor);
}

later<int> one() { co_return 1; }

TEST_F(coroutines, a_retry_of_a_chain_with_one_fails_at_once) {
  const auto twice = [](int value) { return 2 * value; };
  for (const auto& task : {one().within(1s), one().to_the_end().then(twice), when_first(one(), one())})
    EXPECT_THAT(error_sentence(run(task.retry()).error.value()), HasSubstr("only once"));
}

thread_local int thread_mark = 0;
[[gnu::noinline]] void touch(int* mark) { asm volatile("" : : "r"(mark) : "memory"); }

later<int> mark_after(later<done> pause) {
  const auto first_thread = std::this_thread::get_id();
  touch(&thread_mark);
  co_await pause;
  touch(&thread_mark);
  co_return std::this_thread::get_id() == first_thread ? -1 : thread_mark;
}

// An actor may continue on another thread. The optimizers of some compilers assume that it does not.
TEST_F(coroutines, it_sees_the_variables_of_the_thread_that_resumes_it) {
  later<done>::taker resume;
  int seen = 0;
  mark_after(later<done>{[&](const asking&, const auto& callback) {
    resume = callback;
  }}).start(asking{}, [&](caf::expected<int> mark) { seen = *mark; });
  std::thread{[&] {
    thread_mark = 2;
    resume(done{});
  }}.join();
  EXPECT_EQ(seen, 2);
}

}  // namespace coroutine_tests
}  // namespace bulwark

#endif
