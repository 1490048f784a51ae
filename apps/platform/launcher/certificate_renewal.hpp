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

/// Makes the certificates of a local cluster that are missing or end soon, the authority's own included, and
/// nothing if the cluster has no TLS. Running nodes take them up. Errors: throws std::runtime_error.
void certify_nodes(const cluster_directory& directory, const cluster_config& config,
                   std::chrono::system_clock::time_point now = std::chrono::system_clock::now());

/// Does so again and again while the cluster runs.
///
/// Owner: the thread of the io_context
class certificate_renewal {
 public:
  struct options {
    std::chrono::milliseconds every = std::chrono::hours{1};
    std::function<std::chrono::system_clock::time_point()> date = std::chrono::system_clock::now;
  };

  /// `trouble` is told what went wrong, each time that this is something else than before.
  certificate_renewal(boost::asio::io_context& io, cluster_directory directory, cluster_config config,
                      std::function<void(const std::string&)> trouble, options given);

  /// Until this object ends.
  void start();

 private:
  void renew();

  boost::asio::steady_timer timer_;
  const cluster_directory directory_;
  const cluster_config config_;
  const std::function<void(const std::string&)> trouble_;
  const options options_;
  std::string told_;
};

}  // namespace bulwark::cluster
