// SPDX-License-Identifier: BSD-3-Clause
// Goal: the certificates of a local cluster stay valid for years.
// Method: the launcher's renewal runs every millisecond, with a date that the test sets.
#include "launcher/certificate_renewal.hpp"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <boost/asio/io_context.hpp>
#include <chrono>
#include <filesystem>
#include <string>
#include <vector>

#include "bulwark/actors/certificates.hpp"
#include "bulwark/load/process.hpp"

namespace bulwark::cluster {
namespace {

using namespace std::chrono_literals;
using ::testing::ElementsAre;
using ::testing::HasSubstr;
using ::testing::IsEmpty;

cluster_config with_tls(cluster_config config) {
  config.tls = true;
  return config;
}

class certificate_renewal_test : public ::testing::Test {
 protected:
  certificate_renewal_test() {
    certify_nodes(directory, config);
    renewal.start();
  }

  /// Lets the renewal run a few times at this date.
  void run_at(std::chrono::system_clock::time_point when) {
    date = when;
    io.restart();
    io.run_for(50ms);
  }
  [[nodiscard]] auto expiry_of(std::uint32_t node) const {
    return read_certificate(certificate_files(directory.certificates(), node).certificate).not_after;
  }

  load::temporary_directory root{"bulwark-renewal"};
  cluster_directory directory{root.path()};
  const cluster_config config = with_tls(plan_cluster(2, cluster_config::default_port, "renewed"));
  boost::asio::io_context io;
  std::vector<std::string> errors;
  std::chrono::system_clock::time_point date = std::chrono::system_clock::now();
  certificate_renewal renewal{io,
                              directory,
                              config,
                              [this](const std::string& message) { errors.push_back(message); },
                              {.every = 1ms, .date = [this] { return date; }}};
};

TEST_F(certificate_renewal_test, certificates_are_renewed_before_anybody_is_warned) {
  const auto first = expiry_of(1);
  run_at(first - 40 * 24h);
  EXPECT_EQ(expiry_of(1), first);
  run_at(first - 29 * 24h);
  for (const std::uint32_t node : {1u, 2u}) EXPECT_GT(expiry_of(node), first + 300 * 24h);
  EXPECT_THAT(errors, IsEmpty());
}

TEST_F(certificate_renewal_test, an_authority_that_cannot_sign_is_told_once) {
  std::filesystem::remove(directory.certificates() / "ca.key");
  run_at(expiry_of(1));
  EXPECT_THAT(errors, ElementsAre(HasSubstr("cannot renew the certificates: cannot read")));
}

}  // namespace
}  // namespace bulwark::cluster
