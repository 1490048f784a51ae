// SPDX-License-Identifier: BSD-3-Clause
// Goal: a port stays open for a successor that was announced, and neither without one nor for long. Method: a
// real socket that listens on loopback, and a client that knocks.
#include "launcher/kept_port.hpp"

#include <gtest/gtest.h>

#include <boost/asio/ip/tcp.hpp>

namespace bulwark::cluster {
namespace {

using boost::asio::ip::tcp;

class a_kept_port : public testing::Test {
 protected:
  void node_ends() {
    kept.locker().deposit({door.native_handle()});
    door.close();
  }

  bool is_open() {
    boost::system::error_code refused;
    tcp::socket{outside}.connect(address, refused);
    return !refused;
  }

  boost::asio::io_context launcher, outside;
  tcp::acceptor door{outside, {boost::asio::ip::address_v4::loopback(), 0}};
  const tcp::endpoint address = door.local_endpoint();
  kept_port kept{launcher};
};

TEST_F(a_kept_port, goes_to_the_successor_with_those_who_wait) {
  kept.keep();
  node_ends();
  ASSERT_TRUE(is_open());
  const auto sockets = kept.locker().take();
  ASSERT_EQ(sockets.size(), 1U);
  EXPECT_FALSE(kept.let_go());
  EXPECT_TRUE(tcp::acceptor(launcher, tcp::v4(), sockets[0]).accept().is_open());
}

TEST_F(a_kept_port, closes_at_once_if_the_restart_was_called_off) {
  kept.keep();
  kept.let_go();
  node_ends();
  EXPECT_FALSE(is_open());
}

TEST_F(a_kept_port, closes_if_the_successor_is_late) {
  kept.keep();
  node_ends();
  launcher.run();
  EXPECT_FALSE(is_open());
}

}  // namespace
}  // namespace bulwark::cluster
