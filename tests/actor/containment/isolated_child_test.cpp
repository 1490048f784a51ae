// SPDX-License-Identifier: BSD-3-Clause
// Goal: a child in a process behaves like any other child, whatever its code does. Method: real processes of
// this program under a plain supervisor, with the test kit's matchers.
#include "bulwark/supervision/isolated_child.hpp"

#include <sys/wait.h>

#include <filesystem>
#include <fstream>

#include "bulwark/actors/handlers.hpp"
#include "bulwark/supervision/call_policy.hpp"
#include "bulwark/supervision/failure_rules.hpp"
#include "bulwark/testkit/matchers.hpp"
#include "bulwark/testkit/started.hpp"
#include "native_faults.hpp"

namespace risky {
struct work {
  using answer = std::string;
  std::string fault{};
};
struct fail_afterwards {
  std::string fault{};
};
struct read_pid {
  using answer = int;
};
struct guarded_work {
  std::string fault{};
};
}  // namespace risky
BULWARK_MESSAGES(risky, 1000, work, fail_afterwards, read_pid, guarded_work)

namespace risky {
namespace {

using namespace bulwark;
using namespace bulwark::testkit;
using namespace std::chrono_literals;
using testing::HasSubstr;

const call_policy one_at_a_time{"one", {.concurrency = {.calls = 1}}};

caf::behavior working(service_actor* self, std::string_view greeting) {
  native_faults::commit(std::string{greeting});
  return handlers(
      self,
      [self, greeting, count = std::make_shared<int>()](const work& request) {
        ++*count;
        native_faults::commit(request.fault);
        if (request.fault == "quit") self->quit();
        if (request.fault == "huge exception") throw std::runtime_error{std::string(65 << 20, 'x')};
        return std::string{greeting} + ' ' + std::to_string(*count) + request.fault;
      },
      [self](const fail_afterwards& request) { self->send(self, work{request.fault}); },
      [](read_pid) { return ::getpid(); },
      [](const guarded_work& request) {
        return one_at_a_time.run(wait_for(20ms).then([request] { native_faults::commit(request.fault); }));
      });
}

struct isolated_children : testing::Test {
  observed_tree start(child worker = isolated_child("worker", working, "hello")) {
    worker.ref = ref;
    return observe(world, {.flags = {.intensity = 100}, .children = {std::move(worker)}});
  }

  template <class Message>
  auto request(Message message) {
    return started(world.system(), bulwark::ask(ref, 1h, std::move(message)));
  }

  template <class Message>
  auto call(Message message) {
    const auto result = request(std::move(message));
    for (world.drain(); result->pending();) world.advance(10ms);
    return *result;
  }

  void TearDown() override { EXPECT_EQ(::waitpid(-1, nullptr, WNOHANG), -1) << "a process is left"; }

  deterministic_system world;
  const caf::actor ref = make_stable_ref(world.system(), {.name = "worker"});
};

TEST_F(isolated_children, restart_after_a_segmentation_fault_and_keep_their_queue) {
  auto tree = start();
  const auto before = request(work{}), fatal = request(work{"null"}), queued = request(work{"a"}),
             last = request(work{"b"});
  tree.drain();
  EXPECT_THAT(tree, InOrder(Crashed("worker", Reason("SIGSEGV")), Restarted("worker")));
  EXPECT_EQ(before->value, "hello 1");
  EXPECT_EQ(outcome_of(fatal->error.value()), request_outcome::unknown);
  EXPECT_THAT(error_text(*fatal->error),
              HasSubstr("in \"worker\" while handling risky::work; stack: native_faults::write_to_null"));
  EXPECT_EQ(queued->value, "hello 1a");
  EXPECT_EQ(last->value, "hello 2b");
}

TEST_F(isolated_children, explain_each_native_fault) {
  auto tree = start(isolated_child("worker", {.memory_max = 32_MiB, .time_limit = 2s}, working, "hello"));
  const std::map<std::string, std::string> reports{
      {"null call", "SIGSEGV.*native_faults::commit"},
      {"abort", "SIGABRT.*native_faults::commit"},
      {"overflow", "stack overflow.*native_faults::recurse.* repeatedly"},
      {"memory", "memory limit of 32 MiB"},
      {"loop", "time limit of 2000 ms.*native_faults::spin"},
      {"kill", "SIGKILL"},
      {"exit", "exited with code 0"},
      {"terminate", "std::terminate after an uncaught std::out_of_range"},
      {"garbage", "broke the protocol"}};
  for (const auto& [fault, pattern] : reports) {
    const auto report = error_text(call(work{fault}).error.value());
    EXPECT_THAT(report, testing::ContainsRegex(pattern));
    EXPECT_THAT(report, testing::Not(HasSubstr("confidential")));
    EXPECT_EQ(call(work{}).value, "hello 1") << fault;
  }
}

TEST_F(isolated_children, blame_no_request_for_an_earlier_death) {
  auto tree = start();
  const auto pid = call(read_pid{}).value.value();
  ::kill(pid, SIGKILL);
  siginfo_t ignored{};
  ::waitid(P_PID, static_cast<id_t>(pid), &ignored, WEXITED | WNOWAIT);
  EXPECT_EQ(call(work{}).value, "hello 1");
  for (const auto* fault : {"kill", "throw", "quit"}) {
    request(fail_afterwards{fault});
    EXPECT_EQ(call(work{}).value, "hello 1") << fault;
  }
}

TEST_F(isolated_children, follow_failure_rules) {
  auto worker = isolated_child("worker", working, "hello");
  worker.spec.rules = {rule_for_exception<std::logic_error>(directive::resume),
                       rule_for_exception<process_crashed>(directive::stop)};
  auto tree = start(worker);
  EXPECT_THAT(error_text(call(work{"throw"}).error.value()), testing::StartsWith("std::out_of_range"));
  request(fail_afterwards{"throw"});
  EXPECT_EQ(call(work{}).value, "hello 3");
  EXPECT_EQ(call(work{}).value, "hello 4");
  call(work{"kill"});
  EXPECT_THAT(tree, InOrder(Resumed("worker"), Resumed("worker"), Crashed("worker")));
  EXPECT_THAT(tree, Tree({"worker down"}));
}

TEST_F(isolated_children, make_a_dead_letter_of_a_message_that_keeps_crashing) {
  auto worker = isolated_child("worker", working, "hello");
  worker.spec.mail.crashes_max = 2;
  auto tree = start(worker);
  EXPECT_THAT(error_text(call(work{"abort"}).error.value()), HasSubstr("SIGABRT"));
  EXPECT_THAT(tree, InOrder(Restarted("worker"), Quarantined("worker", Reason("native_faults::commit"))));
  EXPECT_EQ(dead_letters(ref).size(), 1u);
}

TEST_F(isolated_children, can_quit_and_be_killed) {
  auto tree = start();
  EXPECT_EQ(call(work{"quit"}).value, "hello 1quit");
  const auto pid = call(read_pid{}).value.value();
  kill(tree / "worker");
  EXPECT_EQ(::kill(pid, 0), -1);
  EXPECT_THAT(tree, InOrder(Crashed("worker", Reason(exit_kind::normal)),
                            Crashed("worker", Reason(exit_kind::killed))));
}

TEST_F(isolated_children, keep_their_queue_when_they_are_killed) {
  auto tree = start();
  for (int count = 0; count < 3; ++count) caf::anon_send(ref, work{});
  kill(tree / "worker");
  EXPECT_EQ(call(work{}).value, "hello 4");
}

TEST_F(isolated_children, say_why_they_cannot_start) {
  for (const auto& [fault, cause] : {std::pair{"throw", "std::out_of_range"}, {"abort", "SIGABRT"}}) {
    auto tree = observe(world, {.children = {isolated_child("worker", working, fault)}});
    EXPECT_THAT(error_text(tree.exit_reason().value()), HasSubstr(cause));
  }
  EXPECT_THROW(static_cast<void>(isolated_child("worker", {.memory_max = 512}, working, "")),
               std::invalid_argument);
}

TEST_F(isolated_children, take_large_messages_and_refuse_what_they_cannot_take) {
  auto tree = start();
  const std::string large(8_MiB, 'x');
  EXPECT_TRUE(call(work{large}).value == "hello 1" + large);
  EXPECT_THAT(error_text(call(work{std::string(64_MiB, 'x')}).error.value()), HasSubstr("at most 64 MiB"));
  EXPECT_EQ(call(1.5).error.value(), caf::sec::unexpected_message);
  EXPECT_EQ(call(start_child{}).error.value(), caf::sec::unknown_type);
  EXPECT_EQ(call(work{}).value, "hello 2");
}

TEST_F(isolated_children, restart_after_an_exception_that_is_too_large_to_report) {
  auto tree = start();
  EXPECT_THAT(error_text(call(work{"huge exception"}).error.value()), HasSubstr("at most 64 MiB"));
  EXPECT_EQ(call(work{}).value, "hello 1");
}

TEST_F(isolated_children, inherit_no_files) {
  const std::ifstream without_close_on_exec{"/dev/zero"};
  auto tree = start();
  for (const auto& entry :
       std::filesystem::directory_iterator{"/proc/" + std::to_string(call(read_pid{}).value.value()) + "/fd"})
    EXPECT_NE(std::filesystem::read_symlink(entry), "/dev/zero");
}

TEST_F(isolated_children, use_the_policies_of_their_parent_and_lose_their_permits_in_a_crash) {
  auto policies = observe(world, {.children = {policies_child(world.system(), {one_at_a_time})}});
  auto tree = start();
  EXPECT_THAT(error_text(call(guarded_work{"abort"}).error.value()),
              HasSubstr("while handling an answer or a timer"));
  EXPECT_TRUE(call(guarded_work{}).value);
}

}  // namespace
}  // namespace risky
