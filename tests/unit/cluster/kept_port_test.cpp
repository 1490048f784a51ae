// SPDX-License-Identifier: BSD-3-Clause
// Goal: a port stays open only for an announced successor, and only for a limited time.
// Method: a client connects to a real socket that listens on loopback.
#include "launcher/kept_port.hpp"

#include <gtest/gtest.h>

#include <boost/asio/ip/tcp.hpp>

namespace bulwark::cluster {
namespace {

using boost::asio::ip::tcp;

class a_kept_port : public testing::Test {
 protected:
  void exit_node() {
    kept.locker().deposit({listener.native_handle()});
    listener.close();
  }

  bool is_open() {
    boost::system::error_code refused;
    tcp::socket{outside}.connect(address, refused);
    return !refused;
  }

  boost::asio::io_context launcher, outside;
  tcp::acceptor listener{outside, {boost::asio::ip::address_v4::loopback(), 0}};
  const tcp::endpoint address = listener.local_endpoint();
  kept_port kept{launcher};
};

TEST_F(a_kept_port, goes_to_the_successor_with_those_who_wait) {
  kept.keep();
  exit_node();
  ASSERT_TRUE(is_open());
  const auto sockets = kept.locker().take();
  ASSERT_EQ(sockets.size(), 1U);
  EXPECT_FALSE(kept.release());
  EXPECT_TRUE(tcp::acceptor(launcher, tcp::v4(), sockets[0]).accept().is_open());
}

TEST_F(a_kept_port, closes_at_once_if_the_restart_was_called_off) {
  kept.keep();
  kept.release();
  exit_node();
  EXPECT_FALSE(is_open());
}

TEST_F(a_kept_port, closes_if_the_successor_is_late) {
  kept.keep();
  exit_node();
  launcher.run();
  EXPECT_FALSE(is_open());
}

}  // namespace
}  // namespace bulwark::cluster
