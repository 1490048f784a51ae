// SPDX-License-Identifier: BSD-3-Clause
// Goal: during a rolling upgrade and a rollback, all requests are answered, new fields work once all members
// know them, and the state is the same everywhere.
// Method: three members run in three actor systems of this process, over loopback and with real logs. Each
// runs one of two versions.
#include <gtest/gtest.h>

#include <unistd.h>

#include <caf/all.hpp>
#include <chrono>
#include <filesystem>
#include <map>
#include <memory>
#include <string>
#include <utility>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/load/port_block.hpp"
#include "two_versions.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using namespace std::chrono_literals;

struct book_config : node_config {
  book_config() : node_config{{.threads = 2}} {
    add_replicated_messages(*this);
    add_messages<caf::id_block::two_versions>(*this);
  }
};

/// The interface of a member, independent of the version that it runs.
class member {
 public:
  virtual ~member() = default;
  /// Returns the number of pieces in the reply, or 0 if there was no reply.
  virtual std::uint32_t place(const std::string& id, std::uint32_t pieces) = 0;
  virtual std::uint32_t pieces_of(const std::string& id) = 0;
  /// Returns the leader that this member knows of.
  virtual std::uint32_t leader() = 0;
  virtual void let_lead(std::uint32_t other) = 0;
};

template <class Book, class Place, class Order, class Show>
class member_with final : public member {
 public:
  explicit member_with(group_member_options options)
      : service_{system_, std::move(options)}, self_{system_} {}

  std::uint32_t place(const std::string& id, std::uint32_t pieces) override {
    return call(Place{.id = id, .pieces = pieces}).pieces;
  }
  std::uint32_t pieces_of(const std::string& id) override { return call(Show{id}).pieces; }

  std::uint32_t leader() override {
    std::uint32_t found = 0;
    self_->request(service_.member().replica(), 5s, get_replica_status{})
        .receive([&](const replica_report& report) { found = report.leader; }, [](const caf::error&) {});
    return found;
  }
  void let_lead(std::uint32_t other) override {
    self_->request(service_.member().replica(), 5s, transfer_leadership{other})
        .receive([](const transfer_result&) {}, [](const caf::error&) {});
  }

  template <class Request>
  Order call(Request request) {
    Order reply{};
    self_->request(service_.ref(), 20s, std::move(request))
        .receive([&](Order& response) { reply = std::move(response); },
                 [&](const caf::error& error) { ADD_FAILURE() << error_sentence(error); });
    return reply;
  }

 private:
  book_config config_;
  caf::actor_system system_{config_};
  replicated<Book> service_;
  caf::scoped_actor self_;
};
using old_member = member_with<first::book, first::place, first::order, first::show>;
using new_member = member_with<second::book, second::place, second::order, second::show>;

class rolling_versions : public testing::Test {
 protected:
  ~rolling_versions() override {
    members.clear();
    std::filesystem::remove_all(root_);
  }

  template <class Member>
  Member& start(std::uint32_t number) {
    members.erase(number);
    group_member_options options;
    options.self = number;
    options.directory = root_ / std::to_string(number);
    options.interval = 50ms;
    options.timeout = 400ms;
    options.listen = {"127.0.0.1", ports_.at(number)};
    for (std::uint32_t other = 1; other <= 3; ++other)
      if (other != number) options.peers[other] = {"127.0.0.1", ports_.at(other)};
    auto created = std::make_unique<Member>(std::move(options));
    auto& result = *created;
    members[number] = std::move(created);
    return result;
  }

  /// Places an order at each member, and expects every member to see it.
  void expect_service(const std::string& name) {
    for (const auto& [number, writer] : members) {
      const auto id = name + std::to_string(number);
      EXPECT_EQ(writer->place(id, number), number) << id;
      for (const auto& [other, reader] : members)
        EXPECT_EQ(reader->pieces_of(id), number) << id << " at " << other;
    }
  }

  /// Transfers leadership to `wanted`, which succeeds only if that member can read the state.
  void await_leader(std::uint32_t wanted) {
    for (const auto end = std::chrono::steady_clock::now() + 20s; std::chrono::steady_clock::now() < end;) {
      const auto leader = members.at(wanted)->leader();
      if (leader == wanted) return;
      if (leader != 0) members.at(leader)->let_lead(wanted);
    }
    ADD_FAILURE() << "member " << wanted << " does not come to lead";
  }

  std::map<std::uint32_t, std::unique_ptr<member>> members;

 private:
  const std::filesystem::path root_ =
      std::filesystem::temp_directory_path() / ("bulwark-rolling-" + std::to_string(::getpid()));
  const load::port_block ports_;
};

TEST_F(rolling_versions, go_up_and_back_while_all_requests_are_answered) {
  for (std::uint32_t number = 1; number <= 3; ++number) start<old_member>(number);
  expect_service("old");

  start<new_member>(3);
  expect_service("one new");
  start<new_member>(2);
  expect_service("two new");
  auto& first = start<new_member>(1);
  const auto fragile =
      first.call(second::place{"fragile", 4, "with care"});  // waits until all know the field
  EXPECT_EQ(fragile.note, "with care");
  expect_service("all new");

  start<old_member>(3);
  expect_service("one back");  // The old member cannot read the state, and forwards requests.
  start<old_member>(2);
  expect_service("two back");
  // A majority runs the old program, so the new fields are dropped and old members get the state.
  await_leader(2);
  start<old_member>(1);
  expect_service("all back");
  EXPECT_EQ(members.at(1)->pieces_of("fragile"), 4U);
}

}  // namespace
}  // namespace bulwark::test
