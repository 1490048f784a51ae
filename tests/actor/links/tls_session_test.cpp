// SPDX-License-Identifier: BSD-3-Clause
// Goal: a key encrypts no more than it may, whichever cipher was agreed on, and its renewal loses nothing,
// even while both ends write more than the other one reads. Method: two sessions over a pair of sockets with
// little room, with keys for a few records; OpenSSL tells of the renewals.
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

/// What one end has to say, and what came from the other one.
struct talker {
  std::unique_ptr<tls_session> session;
  std::string to_say{};
  std::string heard{};
  std::size_t said = 0;

  /// False if it is broken.
  bool talk() {
    std::size_t put = 0;
    const auto length = std::min<std::size_t>(to_say.size() - said, 1 + said % 40'000);
    if (length > 0 && session->write(to_say.data() + said, length, put) == tls_progress::failed) return false;
    said += put;
    std::array<char, 5000> part{};
    std::size_t got = 0;
    if (session->read(part.data(), part.size(), got) == tls_progress::failed) return false;
    heard.append(part.data(), got);
    return true;
  }
};

std::string noise(std::size_t size, unsigned seed) {
  std::string text(size, '\0');
  for (auto& one : text) one = static_cast<char>((seed = seed * 1103515245 + 12345) >> 16);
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
  const scratch here;
  make_certificates({.directory = here.path(), .cluster = "test", .nodes = {1, 2}});
  std::array<int, 2> sockets{};
  ASSERT_EQ(::socketpair(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0, sockets.data()), 0);
  std::array<int, 2> renewals{};
  std::array<talker, 2> ends;
  for (std::size_t at = 0; at < 2; ++at) {
    const auto context = make_tls_context(certificate_files(here.path(), static_cast<std::uint32_t>(at + 1)));
    ASSERT_EQ(SSL_CTX_set_ciphersuites(context.get(), GetParam()), 1);
    SSL_CTX_set_msg_callback(context.get(), count_key_updates);
    SSL_CTX_set_msg_callback_arg(context.get(), &renewals[at]);
    const int little = 4096;
    ::setsockopt(sockets[at], SOL_SOCKET, SO_SNDBUF, &little, sizeof little);
    ends[at].session = std::make_unique<tls_session>(
        *context, tcp_socket{sockets[at]}, at == 0 ? tls_session::role::listens : tls_session::role::dials,
        records_per_key);
    ends[at].to_say = noise(3 << 20, static_cast<unsigned>(at));
  }
  for (auto progress = tls_progress::wants_read; progress != tls_progress::done;) {
    progress = ends[0].session->shake();
    ASSERT_NE(progress, tls_progress::failed) << ends[0].session->problem();
    ASSERT_NE(ends[1].session->shake(), tls_progress::failed) << ends[1].session->problem();
  }
  const auto has_all = [&](std::size_t at) { return ends[at].heard.size() >= ends[1 - at].to_say.size(); };
  while (!has_all(0) || !has_all(1))
    for (auto& end : ends) ASSERT_TRUE(end.talk()) << end.session->problem();
  for (std::size_t at = 0; at < 2; ++at) {
    EXPECT_TRUE(ends[at].heard == ends[1 - at].to_say);
    const auto records_at_least = ends[1 - at].to_say.size() / SSL3_RT_MAX_PLAIN_LENGTH;
    EXPECT_GE(renewals[at], static_cast<int>(records_at_least / records_per_key));
  }
}

INSTANTIATE_TEST_SUITE_P(ciphers, tls_session_test,
                         ::testing::Values("TLS_AES_128_GCM_SHA256", "TLS_AES_256_GCM_SHA384",
                                           "TLS_CHACHA20_POLY1305_SHA256"),
                         [](const auto& one) { return std::string{one.param}; });

}  // namespace
}  // namespace bulwark::test
