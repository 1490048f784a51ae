// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>
#include <chrono>
#include <functional>
#include <string>

#include "bulwark/cluster/cluster_config.hpp"
#include "bulwark/cluster/directory.hpp"

namespace bulwark::cluster {

/// Issues the certificates of a local cluster that are missing or expire soon, including the CA certificate.
/// Running nodes reload them. Does nothing if the cluster has no TLS. Errors: throws std::runtime_error.
void certify_nodes(const cluster_directory& directory, const cluster_config& config,
                   std::chrono::system_clock::time_point now = std::chrono::system_clock::now());

/// Calls certify_nodes() periodically while the cluster runs.
///
/// Owner: the thread of the io_context
class certificate_renewal {
 public:
  struct options {
    std::chrono::milliseconds every = std::chrono::hours{1};
    std::function<std::chrono::system_clock::time_point()> date = std::chrono::system_clock::now;
  };

  /// `on_error` is called when a renewal fails, unless the previous renewal failed with the same message.
  certificate_renewal(boost::asio::io_context& io, cluster_directory directory, cluster_config config,
                      std::function<void(const std::string&)> on_error, options settings);

  /// Starts the timer, which runs until this object is destroyed.
  void start();

 private:
  void renew();

  boost::asio::steady_timer timer_;
  const cluster_directory directory_;
  const cluster_config config_;
  const std::function<void(const std::string&)> on_error_;
  const options options_;
  std::string last_error_;
};

}  // namespace bulwark::cluster
