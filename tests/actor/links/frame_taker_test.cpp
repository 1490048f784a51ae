// SPDX-License-Identifier: BSD-3-Clause
// Goal: each frame of a connection goes either to its taker or to its broker, whole and in order, however the
// bytes are cut. Method: a broker that reads as CAF's does, over one of a pair of sockets; the test is the
// other end.
#include <gtest/gtest.h>
#include <sys/socket.h>

#include <array>
#include <caf/all.hpp>
#include <caf/io/all.hpp>
#include <chrono>
#include <condition_variable>
#include <memory>
#include <mutex>
#include <random>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bulwark/actors/node_config.hpp"
#include "in_network.hpp"
#include "links/tcp/stream_scribe.hpp"
#include "links/tcp/tcp_dial.hpp"
#include "links/tcp/tcp_stream.hpp"
#include "runtime/basp.hpp"

namespace bulwark::test {
namespace {

constexpr char for_taker = 'T', for_broker = 'B';

/// Who got which payload. Takes the frames whose header begins with `for_taker`.
class arrivals final : public frame_interceptor {
 public:
  bool wants(std::string_view header, std::string_view) const override { return header[0] == for_taker; }
  bool take(std::string_view payload, detail::host_of_caf*) const override {
    if (payload == "malformed") return false;
    add(for_taker + std::string{payload});
    return true;
  }

  void add(std::string what) const {
    const std::lock_guard lock{mutex_};
    all_.push_back(std::move(what));
    grown_.notify_all();
  }
  std::vector<std::string> await(std::size_t count) const {
    std::unique_lock lock{mutex_};
    grown_.wait_for(lock, std::chrono::seconds{10}, [&] { return all_.size() >= count; });
    return all_;
  }

 private:
  mutable std::mutex mutex_;
  mutable std::condition_variable grown_;
  mutable std::vector<std::string> all_;
};

caf::behavior reader_of_frames(caf::io::broker* self, const caf::io::scribe_ptr& scribe,
                               const std::shared_ptr<arrivals>& got) {
  using caf::io::receive_policy;
  self->add_scribe(scribe);
  self->configure_read(scribe->hdl(), receive_policy::exactly(frame_header_bytes));
  ways_of(scribe->hdl())->taker = got;
  return {[self, got, due = std::make_shared<std::size_t>(0)](const caf::io::new_data_msg& data) {
            const std::string came{reinterpret_cast<const char*>(data.buf.data()), data.buf.size()};
            const bool is_payload = *due > 0;
            *due = is_payload ? 0 : payload_bytes_of(came);
            if (*due == 0) got->add(for_broker + (is_payload ? came : ""));
            self->configure_read(data.handle, receive_policy::exactly(*due > 0 ? *due : frame_header_bytes));
          },
          [got](const caf::io::connection_closed_msg&) { got->add("closed"); }};
}

class frame_taker_test : public ::testing::Test {
 protected:
  void SetUp() override {
    std::array<int, 2> ends{-1, -1};
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    far = tcp_socket{ends[1]};
    system.middleman().spawn_broker(reader_of_frames, make_tcp_scribe(system, tcp_socket{ends[0]}), got);
    write(frame_for(for_broker, ""));  // in the place of CAF's greeting
  }
  void TearDown() override { far = {}; }

  static std::string frame_for(char whom, const std::string& payload) {
    auto frame = std::string(frame_header_bytes, whom) + payload;
    set_payload_bytes(frame);
    return frame;
  }
  /// Then lets the network's thread have its turn.
  void write(std::string_view bytes) {
    EXPECT_EQ(::send(far.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL), std::ssize(bytes));
    in_network(system, [] {});
  }

  const std::shared_ptr<arrivals> got = std::make_shared<arrivals>();
  node_config config;
  caf::actor_system system{config};
  tcp_socket far;
};

TEST_F(frame_taker_test, frames_keep_their_order_however_the_bytes_are_cut) {
  std::mt19937 random{27};
  const std::array<std::string, 5> payloads{"", "x", frame_for(for_taker, "x").substr(0, frame_header_bytes),
                                            frame_for(for_broker, "inner"), std::string(9000, 'y')};
  std::vector<std::string> expected{{for_broker}};
  std::string all;
  for (int i = 0; i < 500; ++i) {
    const auto& payload = payloads.at(random() % payloads.size());
    const char whom = payload.empty() || random() % 2 == 0 ? for_broker : for_taker;
    all += frame_for(whom, payload);
    expected.push_back(whom + payload);
  }
  for (std::string_view rest = all; !rest.empty();) {
    const auto piece = rest.substr(0, 1 + random() % (random() % 8 == 0 ? 20'000 : 40));
    write(piece);
    rest.remove_prefix(piece.size());
  }
  EXPECT_TRUE(got->await(expected.size()) == expected);
}

TEST_F(frame_taker_test, a_malformed_frame_ends_the_connection) {
  write(frame_for(for_taker, "good") + frame_for(for_taker, "malformed") + frame_for(for_taker, "late"));
  EXPECT_EQ(got->await(3), (std::vector<std::string>{"B", "Tgood", "closed"}));
}

}  // namespace
}  // namespace bulwark::test
