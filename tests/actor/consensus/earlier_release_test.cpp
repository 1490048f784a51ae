// SPDX-License-Identifier: BSD-3-Clause
// Goal: the log, snapshot and recovery point that version 0.1.0 wrote, before schemas were negotiated, can
// still be opened. A program that has gained fields since then reads the same values.
// Method: a node starts on a copy of a directory that such a build wrote with the last test of this file. To
// run that test, pass `--gtest_also_run_disabled_tests` and set BULWARK_WRITES_TO to the directory.
#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <unistd.h>

#include <caf/all.hpp>
#include <chrono>
#include <cstdlib>
#include <filesystem>
#include <string>
#include <utility>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/consensus/cluster_node.hpp"
#include "bulwark/supervision/recoverable_actor.hpp"
#include "test_paths.hpp"
#include "two_versions.hpp"

namespace bulwark::test {
namespace {

using namespace consensus;
using namespace std::chrono_literals;

template <class Book>
class recoverable_book : public recoverable_actor<Book> {
 public:
  using recoverable_actor<Book>::recoverable_actor;
  caf::behavior make_behavior() override {
    return {[this](std::uint32_t pieces) {
              this->state.all["point"].pieces = pieces;
              this->save();
              return pieces;
            },
            [this](caf::get_atom) { return this->state.all["point"].pieces; }};
  }
};

/// A single-node cluster that replicates an order book.
template <class Book>
class single_node {
 public:
  explicit single_node(const std::filesystem::path& directory)
      : points_{make_recovery({.store = make_file_recovery_store(directory / "points", "book")})},
        node_{system_, options(directory)},
        book_{node_.services().whereis("book").value()} {}

  template <class Reply, class... Args>
  Reply ask(const caf::actor& target, const Args&... args) {
    caf::scoped_actor self{system_};
    Reply reply{};
    self->request(target, 20s, args...)
        .receive([&](Reply& response) { reply = std::move(response); },
                 [&](const caf::error& error) { ADD_FAILURE() << error_sentence(error); });
    return reply;
  }
  const caf::actor& book() const { return book_; }
  caf::actor spawn_recoverable() { return system_.template spawn<recoverable_book<Book>>(points_); }
  void flush() { points_->flush(std::chrono::steady_clock::now()); }

 private:
  struct settings : node_config {
    settings() {
      add_cluster_messages(*this);
      add_messages<caf::id_block::two_versions>(*this);
    }
  };
  static cluster_node_options options(const std::filesystem::path& directory) {
    cluster_node_options result;
    result.cluster = "earlier";
    result.self = 1;
    result.directory = directory / "n1";
    result.states = {replicate<Book>("book")};
    result.snapshot_bytes = 20'000;
    return result;
  }

  settings config_;
  caf::actor_system system_{config_};
  recovery_ptr points_;
  cluster_node node_;
  caf::actor book_;
};

class earlier_release : public testing::Test {
 protected:
  earlier_release() {
    std::filesystem::create_directories(directory);
    const auto unpack = std::string{"tar -xzf '"} + EARLIER_DATA + "' -C '" + directory.string() + "'";
    EXPECT_EQ(std::system(unpack.c_str()), 0);
  }
  ~earlier_release() override { std::filesystem::remove_all(directory); }

  const std::filesystem::path directory =
      std::filesystem::temp_directory_path() / ("bulwark-earlier-" + std::to_string(::getpid()));
};

TEST_F(earlier_release, has_written_what_the_same_program_reads) {
  single_node<first::book> node{directory};
  EXPECT_EQ(node.ask<first::order>(node.book(), first::show{"o7"}).pieces, 7U);
  EXPECT_EQ(node.ask<first::order>(node.book(), first::show{"last"}).pieces, 99U);
  const session_key again{"customer", 1};
  EXPECT_EQ(node.ask<first::order>(node.book(), again, first::place{"last", 1}).pieces, 99U)
      << "its first reply";
  EXPECT_EQ(node.ask<std::uint32_t>(node.spawn_recoverable(), caf::get_atom_v), 5U);
}

TEST_F(earlier_release, has_written_what_a_program_with_more_fields_reads) {
  single_node<second::book> node{directory};
  const auto seventh = node.ask<second::order>(node.book(), second::show{"o7"});
  EXPECT_EQ(seventh.pieces, 7U);
  EXPECT_EQ(seventh.note, "none");
  EXPECT_EQ(node.ask<second::order>(node.book(), second::place{"o7", 8, "changed"}).note, "changed");
  EXPECT_EQ(node.ask<second::order>(node.book(), second::show{"last"}).pieces, 99U);
  EXPECT_EQ(node.ask<std::uint32_t>(node.spawn_recoverable(), caf::get_atom_v), 5U);
}

TEST(earlier_data, DISABLED_is_written) {
  const char* output_directory = std::getenv("BULWARK_WRITES_TO");
  ASSERT_NE(output_directory, nullptr);
  single_node<first::book> node{output_directory};
  for (std::uint32_t number = 0; number < 300; ++number)
    node.ask<first::order>(node.book(), first::place{"o" + std::to_string(number), number});
  node.ask<first::order>(node.book(), session_key{"customer", 1}, first::place{"last", 99});
  node.ask<std::uint32_t>(node.spawn_recoverable(), std::uint32_t{5});
  node.flush();
}

}  // namespace
}  // namespace bulwark::test
