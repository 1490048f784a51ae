// SPDX-License-Identifier: BSD-3-Clause
// Goal: each frame of a connection goes either to its interceptor or to its broker, complete and in order,
// however the bytes are split.
// Method: a broker reads from one end of a socket pair as CAF's broker does, and the test writes to the
// other.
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

constexpr char for_interceptor = 'T', for_broker = 'B';

/// Records the receiver of each payload. Intercepts the frames whose header begins with `for_interceptor`.
class arrivals final : public frame_interceptor {
 public:
  bool wants(std::string_view header, std::string_view) const override {
    return header[0] == for_interceptor;
  }
  bool take(std::string_view payload, detail::host_of_caf*) const override {
    if (payload == "malformed") return false;
    add(for_interceptor + std::string{payload});
    return true;
  }

  void add(std::string entry) const {
    const std::lock_guard lock{mutex_};
    entries_.push_back(std::move(entry));
    grown_.notify_all();
  }
  std::vector<std::string> await(std::size_t count) const {
    std::unique_lock lock{mutex_};
    grown_.wait_for(lock, std::chrono::seconds{10}, [&] { return entries_.size() >= count; });
    return entries_;
  }

 private:
  mutable std::mutex mutex_;
  mutable std::condition_variable grown_;
  mutable std::vector<std::string> entries_;
};

caf::behavior reader_of_frames(caf::io::broker* self, const caf::io::scribe_ptr& scribe,
                               const std::shared_ptr<arrivals>& received) {
  using caf::io::receive_policy;
  self->add_scribe(scribe);
  self->configure_read(scribe->hdl(), receive_policy::exactly(frame_header_bytes));
  ways_of(scribe->hdl())->taker = received;
  return {[self, received, due = std::make_shared<std::size_t>(0)](const caf::io::new_data_msg& data) {
            const std::string chunk{reinterpret_cast<const char*>(data.buf.data()), data.buf.size()};
            const bool is_payload = *due > 0;
            *due = is_payload ? 0 : payload_bytes_of(chunk);
            if (*due == 0) received->add(for_broker + (is_payload ? chunk : ""));
            self->configure_read(data.handle, receive_policy::exactly(*due > 0 ? *due : frame_header_bytes));
          },
          [received](const caf::io::connection_closed_msg&) { received->add("closed"); }};
}

class frame_taker_test : public ::testing::Test {
 protected:
  void SetUp() override {
    std::array<int, 2> ends{-1, -1};
    ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM, 0, ends.data()), 0);
    peer_socket = tcp_socket{ends[1]};
    system.middleman().spawn_broker(reader_of_frames, make_tcp_scribe(system, tcp_socket{ends[0]}), received);
    write(frame_for(for_broker, ""));  // This replaces CAF's handshake.
  }
  void TearDown() override { peer_socket = {}; }

  static std::string frame_for(char receiver, const std::string& payload) {
    auto frame = std::string(frame_header_bytes, receiver) + payload;
    set_payload_bytes(frame);
    return frame;
  }
  /// Sends `bytes`, and then lets the network thread run.
  void write(std::string_view bytes) {
    EXPECT_EQ(::send(peer_socket.get(), bytes.data(), bytes.size(), MSG_NOSIGNAL), std::ssize(bytes));
    in_network(system, [] {});
  }

  const std::shared_ptr<arrivals> received = std::make_shared<arrivals>();
  node_config config;
  caf::actor_system system{config};
  tcp_socket peer_socket;
};

TEST_F(frame_taker_test, frames_keep_their_order_however_the_bytes_are_cut) {
  std::mt19937 random{27};
  const std::array<std::string, 5> payloads{"", "x",
                                            frame_for(for_interceptor, "x").substr(0, frame_header_bytes),
                                            frame_for(for_broker, "inner"), std::string(9000, 'y')};
  std::vector<std::string> expected{{for_broker}};
  std::string stream;
  for (int i = 0; i < 500; ++i) {
    const auto& payload = payloads.at(random() % payloads.size());
    const char receiver = payload.empty() || random() % 2 == 0 ? for_broker : for_interceptor;
    stream += frame_for(receiver, payload);
    expected.push_back(receiver + payload);
  }
  for (std::string_view rest = stream; !rest.empty();) {
    const auto piece = rest.substr(0, 1 + random() % (random() % 8 == 0 ? 20'000 : 40));
    write(piece);
    rest.remove_prefix(piece.size());
  }
  EXPECT_TRUE(received->await(expected.size()) == expected);
}

TEST_F(frame_taker_test, a_malformed_frame_ends_the_connection) {
  write(frame_for(for_interceptor, "good") + frame_for(for_interceptor, "malformed") +
        frame_for(for_interceptor, "late"));
  EXPECT_EQ(received->await(3), (std::vector<std::string>{"B", "Tgood", "closed"}));
}

}  // namespace
}  // namespace bulwark::test
