// SPDX-License-Identifier: BSD-3-Clause
// Goal: a name server that does not answer keeps no other dial waiting and costs a bounded number of threads;
// names are looked up for each dial, and all of their addresses are tried. Method: a dialler that asks the
// test instead of the system for addresses; the test answers when it likes, or not at all.
#include "links/tcp/tcp_dialler.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <condition_variable>
#include <future>
#include <map>
#include <memory>
#include <mutex>
#include <string>

#include "links/tcp/tcp_listener.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;
using ::testing::HasSubstr;

/// Knows names by their addresses, and keeps those who ask for any other one waiting until it is told.
class name_server {
 public:
  void know(const std::string& name, const std::vector<std::string>& addresses) {
    const std::lock_guard guard{mutex_};
    auto& found = known_[name] = {.all = {}, .is_name = true};
    for (const auto& one : addresses) found.all.push_back(known_addresses(one).value().all.front());
    changed_.notify_all();
  }
  /// Waits until so many questions have come.
  bool await_questions(int count) {
    std::unique_lock guard{mutex_};
    return changed_.wait_for(guard, 10s, [&] { return questions_ >= count; });
  }
  [[nodiscard]] int questions() {
    const std::lock_guard guard{mutex_};
    return questions_;
  }

  host_addresses answer(const std::string& name) {
    std::unique_lock guard{mutex_};
    ++questions_;
    changed_.notify_all();
    changed_.wait(guard, [&] { return known_.contains(name); });
    return known_.at(name);
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, host_addresses> known_;
  int questions_ = 0;
};

class dialler_test : public ::testing::Test {
 protected:
  ~dialler_test() override {
    for (const auto* name : {"silent", "silent-too", "late"}) server->know(name, {});
  }

  std::future<dialled> dial(tcp_dialler& by, const std::string& host, std::size_t first = 0) {
    auto over = std::make_shared<std::promise<dialled>>();
    auto outcome = over->get_future();
    by.dial({host, door.port()}, first, [over](dialled it) { over->set_value(std::move(it)); });
    return outcome;
  }

  const std::shared_ptr<name_server> server = std::make_shared<name_server>();
  tcp_lookups lookups{2, [server = server](const std::string& name) { return server->answer(name); }};
  tcp_listener door{{"127.0.0.1", 0}};
  tcp_dialler patient{{.connect_timeout = 10s, .lookup_timeout = 1h, .lookups = &lookups}};
  tcp_dialler hasty{{.connect_timeout = 10s, .lookup_timeout = 20ms, .lookups = &lookups}};
};

TEST_F(dialler_test, a_name_without_an_answer_holds_up_no_other_dial) {
  server->know("here", {"127.0.0.1"});
  const auto silent = dial(patient, "silent");
  ASSERT_TRUE(server->await_questions(1));
  for (const auto* host : {"here", "127.0.0.1", "localhost"}) {
    auto other = dial(patient, host);
    ASSERT_EQ(other.wait_for(10s), std::future_status::ready) << host;
    EXPECT_EQ(other.get().problem, "") << host;
  }
  EXPECT_EQ(silent.wait_for(0s), std::future_status::timeout);
}

TEST_F(dialler_test, a_name_without_an_answer_is_given_up_and_asked_for_once) {
  for (int i = 0; i < 5; ++i)
    EXPECT_THAT(dial(hasty, "silent").get().problem, HasSubstr("the name server does not answer"));
  EXPECT_EQ(server->questions(), 1) << "each dial kept another thread";
}

TEST_F(dialler_test, an_answer_that_comes_late_serves_the_next_dial) {
  EXPECT_NE(dial(hasty, "late").get().problem, "");
  auto next = dial(patient, "late");
  EXPECT_EQ(dial(patient, "127.0.0.1").get().problem, "");  // the dial before this one has begun by now
  server->know("late", {"127.0.0.1"});
  EXPECT_EQ(next.get().problem, "");
  EXPECT_EQ(server->questions(), 1);
}

TEST_F(dialler_test, further_names_wait_while_all_threads_are_taken) {
  server->know("here", {"127.0.0.1"});
  const auto one = dial(patient, "silent");
  const auto two = dial(patient, "silent-too");
  ASSERT_TRUE(server->await_questions(2));
  auto other = dial(patient, "here");
  EXPECT_EQ(dial(patient, "127.0.0.1").get().problem, "") << "it needs no thread";
  EXPECT_EQ(server->questions(), 2);
  server->know("silent", {});
  EXPECT_EQ(other.get().problem, "");
}

TEST_F(dialler_test, a_host_that_came_back_elsewhere_is_found) {
  server->know("moves", {"127.0.0.2"});
  EXPECT_THAT(dial(patient, "moves").get().problem, HasSubstr("127.0.0.2: Connection refused"));
  server->know("moves", {"127.0.0.1"});
  EXPECT_EQ(dial(patient, "moves").get().problem, "");
}

TEST_F(dialler_test, all_addresses_of_a_name_are_tried_from_the_one_that_is_wanted) {
  const tcp_listener second{{"127.0.0.3", door.port()}};
  server->know("three", {"127.0.0.2", "127.0.0.1", "127.0.0.3"});
  const auto from = [&](std::size_t first) { return dial(patient, "three", first).get(); };
  EXPECT_EQ(from(0).address, 1u);
  const auto other = from(2);
  EXPECT_EQ(other.address, 2u);
  EXPECT_EQ(peer_host(other.socket.get()), "127.0.0.3");
  EXPECT_EQ(peer_host(from(3).socket.get()), "127.0.0.1");
}

}  // namespace
}  // namespace bulwark::test
