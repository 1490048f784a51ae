// SPDX-License-Identifier: BSD-3-Clause
// Goal: a running node loads new certificates as soon as they are complete, keeps the old ones until then,
// and warns before one expires.
// Method: the test changes real files and controls the clocks. It reads the active certificate from the
// context for the next handshake.
#include "links/tls/tls_credentials.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <chrono>
#include <filesystem>
#include <fstream>
#include <memory>
#include <string>

#include "links/tls/tls_endpoint.hpp"
#include "log_watch.hpp"
#include "scratch_directory.hpp"

namespace bulwark::test {
namespace {

using namespace std::chrono_literals;
using std::filesystem::copy_file;
using ::testing::HasSubstr;
using ::testing::IsEmpty;
using ::testing::SizeIs;

class tls_credentials_test : public ::testing::Test {
 protected:
  tls_credentials_test() {
    (void)make_certificates(order(current));
    std::filesystem::copy_file(current.path() / "ca.crt", next.path() / "ca.crt");
    std::filesystem::copy_file(current.path() / "ca.key", next.path() / "ca.key");
    (void)make_certificates(order(next));
  }

  static certificate_order order(const scratch& directory) {
    return {.directory = directory.path(), .cluster = "test", .nodes = {1}};
  }
  [[nodiscard]] tls_files files() const { return certificate_files(current.path(), 1); }

  std::unique_ptr<tls_credentials> make_credentials() {
    return std::make_unique<tls_credentials>(
        files(), "n1.test", tls_credentials_options{.date = [this] { return date; }, .warnings = &warnings});
  }
  /// Returns whether the next handshake presents the certificate in `file`.
  bool presents(tls_credentials& credentials, const std::filesystem::path& file) {
    const auto context = credentials.context(now);
    std::ifstream pem{file};
    const std::string text{std::istreambuf_iterator<char>{pem}, {}};
    const bio_ptr bio{BIO_new_mem_buf(text.data(), static_cast<int>(text.size()))};
    const x509_ptr expected{PEM_read_bio_X509(bio.get(), nullptr, nullptr, nullptr)};
    return X509_cmp(SSL_CTX_get0_certificate(context.get()), expected.get()) == 0;
  }
  void replace(const char* name) const {
    copy_file(next.path() / name, current.path() / name, std::filesystem::copy_options::overwrite_existing);
  }
  /// Advances the clock by `span`, and runs the periodic check every second.
  void advance(tls_credentials& credentials, std::chrono::seconds span) {
    for (auto left = span; left > 0s; left -= 1s) credentials.look_after(now += 1s);
  }

  log_watch log;
  scratch current, next;
  node_warnings warnings;
  instant now{1h};
  std::chrono::system_clock::time_point date = std::chrono::system_clock::now();
};

TEST_F(tls_credentials_test, new_files_are_taken_up_by_the_next_handshake) {
  const auto credentials = make_credentials();
  EXPECT_TRUE(presents(*credentials, current.path() / "n1.crt"));
  replace("n1.key");
  replace("n1.crt");
  now += 1s;
  EXPECT_TRUE(presents(*credentials, next.path() / "n1.crt"));
  EXPECT_THAT(warnings.all(), IsEmpty());
  EXPECT_EQ(log->count("tls: reloaded the certificate files"), 1);
}

TEST_F(tls_credentials_test, half_a_pair_keeps_the_old_one_and_is_told_if_it_lasts) {
  const auto credentials = make_credentials();
  copy_file(files().certificate, next.path() / "old.crt");
  replace("n1.crt");
  advance(*credentials, 3s);
  EXPECT_TRUE(presents(*credentials, next.path() / "old.crt"));
  EXPECT_THAT(warnings.all(), IsEmpty()) << "the key may come yet";
  advance(*credentials, 10s);
  ASSERT_THAT(warnings.all(), SizeIs(1));
  EXPECT_EQ(warnings.all().front().level, warning_level::problem);
  EXPECT_THAT(warnings.all().front().text, HasSubstr("does not match the certificate"));
  EXPECT_TRUE(presents(*credentials, next.path() / "old.crt"));
  replace("n1.key");
  advance(*credentials, 2s);
  EXPECT_TRUE(presents(*credentials, next.path() / "n1.crt"));
  EXPECT_THAT(warnings.all(), IsEmpty());
}

TEST_F(tls_credentials_test, a_file_that_is_half_written_or_gone_keeps_the_old_one) {
  const auto credentials = make_credentials();
  copy_file(files().certificate, next.path() / "old.crt");
  std::filesystem::resize_file(files().certificate, 100);
  advance(*credentials, 2s);
  EXPECT_TRUE(presents(*credentials, next.path() / "old.crt"));
  std::filesystem::remove(files().certificate);
  advance(*credentials, 10s);
  EXPECT_TRUE(presents(*credentials, next.path() / "old.crt"));
  EXPECT_THAT(warnings.all(), SizeIs(1));
}

TEST_F(tls_credentials_test, authorities_are_taken_up_as_well) {
  const auto credentials = make_credentials();
  std::ofstream{files().authority, std::ios::app} << std::ifstream{files().authority}.rdbuf();
  advance(*credentials, 2s);
  EXPECT_EQ(log->count("tls: reloaded the certificate files"), 1);
}

TEST_F(tls_credentials_test, the_end_of_a_certificate_is_told_in_time) {
  const auto credentials = make_credentials();
  const auto expiry = read_certificate(files().certificate).not_after;
  const auto level_at = [&](std::chrono::hours before) {
    date = expiry - before;
    advance(*credentials, 2min);
    const auto active = warnings.all();
    if (active.empty()) return std::string{};
    return std::string{active.front().level == warning_level::note ? "note" : "problem"};
  };
  EXPECT_EQ(level_at(30 * 24h), "");
  EXPECT_EQ(level_at(20 * 24h), "note");
  EXPECT_EQ(level_at(4 * 24h), "problem");
  EXPECT_EQ(level_at(-24h), "problem");
  EXPECT_THAT(warnings.all().front().text, HasSubstr("the certificate in " + files().certificate.string() +
                                                     " expired on " + date_text(expiry)));
  EXPECT_EQ(log->count(" expired on "), 1);
  EXPECT_EQ(level_at(200 * 24h), "") << "it is told no longer than it holds";
}

}  // namespace
}  // namespace bulwark::test
