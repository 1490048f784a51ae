// SPDX-License-Identifier: BSD-3-Clause
// Goal: with every cipher, a key is renewed before its record limit, and the renewal loses no data even while
// both ends write faster than their peer reads.
// Method: two sessions use a socket pair with small buffers, and keys that last a few records. A callback
// from OpenSSL counts the renewals.
#include "links/tls/tls_session.hpp"

#include <gtest/gtest.h>
#include <sys/socket.h>

#include <algorithm>
#include <array>
#include <memory>
#include <ostream>
#include <string>

#include "bulwark/actors/certificates.hpp"
#include "links/tls/tls_credentials.hpp"
#include "scratch_directory.hpp"

namespace bulwark::test {
namespace {

constexpr std::uint64_t records_per_key = 7;

/// One end of the connection, with the data that it must send and the data that it has received.
struct session_end {
  std::unique_ptr<tls_session> session;
  std::string to_send{};
  std::string received{};
  std::size_t bytes_sent = 0;

  /// Writes and reads once. Returns false if the session has failed.
  bool transfer() {
    std::size_t bytes_written = 0;
    const auto length = std::min<std::size_t>(to_send.size() - bytes_sent, 1 + bytes_sent % 40'000);
    if (length > 0 &&
        session->write(to_send.data() + bytes_sent, length, bytes_written) == tls_progress::failed)
      return false;
    bytes_sent += bytes_written;
    std::array<char, 5000> part{};
    std::size_t bytes_read = 0;
    if (session->read(part.data(), part.size(), bytes_read) == tls_progress::failed) return false;
    received.append(part.data(), bytes_read);
    return true;
  }
};

std::string noise(std::size_t size, unsigned seed) {
  std::string text(size, '\0');
  for (auto& byte : text) byte = static_cast<char>((seed = seed * 1103515245 + 12345) >> 16);
  return text;
}

void count_key_updates(int is_written, int, int type, const void* bytes, std::size_t size, SSL*,
                       void* count) {
  constexpr int handshake_record = 22;
  constexpr char key_update = 24;
  if (is_written == 0 && type == handshake_record && size > 0 &&
      *static_cast<const char*>(bytes) == key_update)
    ++*static_cast<int*>(count);
}

class tls_session_test : public ::testing::TestWithParam<const char*> {};

TEST_P(tls_session_test, keys_are_renewed_before_their_limit) {
  const scratch directory;
  make_certificates({.directory = directory.path(), .cluster = "test", .nodes = {1, 2}});
  std::array<int, 2> sockets{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, sockets.data()), 0);
  std::array<int, 2> renewals{};
  std::array<session_end, 2> ends;
  for (std::size_t side = 0; side < 2; ++side) {
    const auto context =
        make_tls_context(certificate_files(directory.path(), static_cast<std::uint32_t>(side + 1)));
    ASSERT_EQ(SSL_CTX_set_ciphersuites(context.get(), GetParam()), 1);
    SSL_CTX_set_msg_callback(context.get(), count_key_updates);
    SSL_CTX_set_msg_callback_arg(context.get(), &renewals[side]);
    const int buffer_bytes = 4096;
    ::setsockopt(sockets[side], SOL_SOCKET, SO_SNDBUF, &buffer_bytes, sizeof buffer_bytes);
    ends[side].session = std::make_unique<tls_session>(
        *context, tcp_socket{sockets[side]},
        side == 0 ? tls_session::role::listens : tls_session::role::dials, records_per_key);
    ends[side].to_send = noise(3 << 20, static_cast<unsigned>(side));
  }
  for (auto progress = tls_progress::wants_read; progress != tls_progress::done;) {
    progress = ends[0].session->shake();
    ASSERT_NE(progress, tls_progress::failed) << ends[0].session->problem();
    ASSERT_NE(ends[1].session->shake(), tls_progress::failed) << ends[1].session->problem();
  }
  const auto has_all = [&](std::size_t side) {
    return ends[side].received.size() >= ends[1 - side].to_send.size();
  };
  while (!has_all(0) || !has_all(1))
    for (auto& end : ends) ASSERT_TRUE(end.transfer()) << end.session->problem();
  for (std::size_t side = 0; side < 2; ++side) {
    EXPECT_TRUE(ends[side].received == ends[1 - side].to_send);
    const auto records_at_least = ends[1 - side].to_send.size() / SSL3_RT_MAX_PLAIN_LENGTH;
    EXPECT_GE(renewals[side], static_cast<int>(records_at_least / records_per_key));
  }
}

INSTANTIATE_TEST_SUITE_P(ciphers, tls_session_test,
                         ::testing::Values("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384",
                                           "TLS_CHACHA20_POLY1305_SHA256"),
                         [](const auto& cipher) { return std::string{cipher.param}; });

}  // namespace
}  // namespace bulwark::test
