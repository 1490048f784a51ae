// SPDX-License-Identifier: BSD-3-Clause
// Goal: frames that are written and read without CAF are identical to CAF's, so that nodes of any release
// understand each other.
// Method: CAF writes the same messages for comparison.
#include "links/packet_frames.hpp"

#include <gtest/gtest.h>

#include <caf/all.hpp>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

#include "bulwark/actors/link.hpp"
#include "bulwark/actors/node_config.hpp"
#include "runtime/basp.hpp"

namespace bulwark::test {
namespace {

struct config_with_links : node_config {
  config_with_links() { add_link_messages(*this); }
};

class packet_frames_test : public ::testing::Test {
 protected:
  static constexpr caf::actor_id from = 7, to = 0x1'0000'0009;

  template <class Content>
  std::string by_caf(Content content, caf::actor_id sender = from, caf::actor_id receiver = to) {
    network_bytes frame;
    append_frame(system, frame, sender, receiver, caf::make_message(std::move(content)));
    return {reinterpret_cast<const char*>(frame.data()), frame.size()};
  }
  bool is_announced(std::string_view frame) const {
    return frames.is_announced(frame.substr(0, frame_header_bytes), frame.substr(frame_header_bytes));
  }

  config_with_links config;
  caf::actor_system system{config};
  const packet_frames frames{system, from, to};
};

TEST_F(packet_frames_test, are_byte_for_byte_those_of_caf_in_both_directions) {
  for (const std::uint64_t session : {0ULL, 1ULL, 0x0102'0304'0506'0708ULL, ~0ULL})
    for (const std::size_t size : {0U, 1U, 127U, 128U, 16'383U, 16'384U, 2'097'151U, 2'097'152U}) {
      const wire::packet sent{session, static_cast<std::uint8_t>(size), std::string(size, '\xe4')};
      const auto frame = by_caf(sent);
      ASSERT_TRUE(frames.frame_of(sent) == frame) << size;
      ASSERT_TRUE(is_announced(frame));
      const auto received =
          frames.packet_in(frame.substr(frame_header_bytes)).value_or(wire::packet{9, 9, "none"});
      EXPECT_TRUE(received.session == session && received.channel == sent.channel &&
                  received.bytes == sent.bytes)
          << size;
    }
}

TEST_F(packet_frames_test, other_messages_and_other_actors_are_left_to_caf) {
  EXPECT_FALSE(is_announced(by_caf(wire::credit{1, 0, 2, 3})));
  EXPECT_FALSE(is_announced(by_caf(wire::reset{1})));
  EXPECT_FALSE(is_announced(by_caf(wire::packet{}, from + 1, to)));
  EXPECT_FALSE(is_announced(by_caf(wire::packet{}, from, to + 1)));
  for (const std::size_t offset :
       {0U, 3U, 15U}) {  // the kind of the frame, its flags, the number of a request
    auto frame = by_caf(wire::packet{});
    frame[offset] ^= 1;
    EXPECT_FALSE(is_announced(frame)) << offset;
  }
}

TEST_F(packet_frames_test, the_type_must_have_come_and_must_lie_within_the_payload) {
  const auto frame = by_caf(wire::packet{});
  auto shorter = frame.substr(0, frame_header_bytes + 1);
  EXPECT_FALSE(is_announced(shorter));
  set_payload_bytes(shorter);
  EXPECT_FALSE(is_announced(shorter + frame.substr(shorter.size())));
}

TEST_F(packet_frames_test, a_payload_that_ends_within_its_fields_is_no_packet) {
  auto payload = by_caf(wire::packet{1, 2, "three"}).substr(frame_header_bytes);
  for (int field_bytes = 8 + 1 + 1 + 5; field_bytes > 0; --field_bytes) {
    payload.pop_back();
    EXPECT_FALSE(frames.packet_in(payload)) << field_bytes;
  }
}

}  // namespace
}  // namespace bulwark::test
