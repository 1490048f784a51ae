// SPDX-License-Identifier: BSD-3-Clause
// Goal: an unresponsive name server delays no other dial and occupies a bounded number of threads. Names are
// resolved for each dial, and all of their addresses are tried.
// Method: the dialler uses a fake resolver, which answers when the test decides, or never.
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

/// A fake resolver. The lookup of an unknown name blocks until that name is added.
class name_server {
 public:
  void set_addresses(const std::string& name, const std::vector<std::string>& addresses) {
    const std::lock_guard guard{mutex_};
    auto& found = known_[name] = {.all = {}, .is_name = true};
    for (const auto& address : addresses) found.all.push_back(known_addresses(address).value().all.front());
    changed_.notify_all();
  }
  /// Waits until `count` lookups have started.
  bool await_lookups(int count) {
    std::unique_lock guard{mutex_};
    return changed_.wait_for(guard, 10s, [&] { return lookup_count_ >= count; });
  }
  [[nodiscard]] int lookup_count() {
    const std::lock_guard guard{mutex_};
    return lookup_count_;
  }

  host_addresses answer(const std::string& name) {
    std::unique_lock guard{mutex_};
    ++lookup_count_;
    changed_.notify_all();
    changed_.wait(guard, [&] { return known_.contains(name); });
    return known_.at(name);
  }

 private:
  std::mutex mutex_;
  std::condition_variable changed_;
  std::map<std::string, host_addresses> known_;
  int lookup_count_ = 0;
};

class dialler_test : public ::testing::Test {
 protected:
  ~dialler_test() override {
    for (const auto* name : {"silent", "silent-too", "late"}) server->set_addresses(name, {});
  }

  std::future<dialled> dial(tcp_dialler& dialler, const std::string& host, std::size_t first = 0) {
    auto completion = std::make_shared<std::promise<dialled>>();
    auto outcome = completion->get_future();
    dialler.dial({host, listener.port()}, first,
                 [completion](dialled result) { completion->set_value(std::move(result)); });
    return outcome;
  }

  const std::shared_ptr<name_server> server = std::make_shared<name_server>();
  tcp_lookups lookups{2, [server = server](const std::string& name) { return server->answer(name); }};
  tcp_listener listener{{"127.0.0.1", 0}};
  tcp_dialler patient{{.connect_timeout = 10s, .lookup_timeout = 1h, .lookups = &lookups}};
  tcp_dialler hasty{{.connect_timeout = 10s, .lookup_timeout = 20ms, .lookups = &lookups}};
};

TEST_F(dialler_test, a_name_without_an_answer_holds_up_no_other_dial) {
  server->set_addresses("here", {"127.0.0.1"});
  const auto silent = dial(patient, "silent");
  ASSERT_TRUE(server->await_lookups(1));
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
  EXPECT_EQ(server->lookup_count(), 1) << "each dial kept another thread";
}

TEST_F(dialler_test, an_answer_that_comes_late_serves_the_next_dial) {
  EXPECT_NE(dial(hasty, "late").get().problem, "");
  auto next = dial(patient, "late");
  EXPECT_EQ(dial(patient, "127.0.0.1").get().problem, "");  // the dial before this one has begun by now
  server->set_addresses("late", {"127.0.0.1"});
  EXPECT_EQ(next.get().problem, "");
  EXPECT_EQ(server->lookup_count(), 1);
}

TEST_F(dialler_test, further_names_wait_while_all_threads_are_taken) {
  server->set_addresses("here", {"127.0.0.1"});
  const auto first_blocked = dial(patient, "silent");
  const auto second_blocked = dial(patient, "silent-too");
  ASSERT_TRUE(server->await_lookups(2));
  auto other = dial(patient, "here");
  EXPECT_EQ(dial(patient, "127.0.0.1").get().problem, "") << "it needs no thread";
  EXPECT_EQ(server->lookup_count(), 2);
  server->set_addresses("silent", {});
  EXPECT_EQ(other.get().problem, "");
}

TEST_F(dialler_test, a_host_that_came_back_elsewhere_is_found) {
  server->set_addresses("moves", {"127.0.0.2"});
  EXPECT_THAT(dial(patient, "moves").get().problem, HasSubstr("127.0.0.2: Connection refused"));
  server->set_addresses("moves", {"127.0.0.1"});
  EXPECT_EQ(dial(patient, "moves").get().problem, "");
}

TEST_F(dialler_test, all_addresses_of_a_name_are_tried_from_the_one_that_is_wanted) {
  const tcp_listener second{{"127.0.0.3", listener.port()}};
  server->set_addresses("three", {"127.0.0.2", "127.0.0.1", "127.0.0.3"});
  const auto from = [&](std::size_t first) { return dial(patient, "three", first).get(); };
  EXPECT_EQ(from(0).address, 1u);
  const auto other = from(2);
  EXPECT_EQ(other.address, 2u);
  EXPECT_EQ(peer_host(other.socket.get()), "127.0.0.3");
  EXPECT_EQ(peer_host(from(3).socket.get()), "127.0.0.1");
}

}  // namespace
}  // namespace bulwark::test
