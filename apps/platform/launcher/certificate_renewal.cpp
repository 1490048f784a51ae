// SPDX-License-Identifier: BSD-3-Clause
#include "certificate_renewal.hpp"

#include <cstdint>
#include <stdexcept>
#include <utility>
#include <vector>

#include "bulwark/actors/certificates.hpp"

namespace bulwark::cluster {

void certify_nodes(const cluster_directory& directory, const cluster_config& config,
                   std::chrono::system_clock::time_point now) {
  if (!config.tls) return;
  std::vector<std::uint32_t> numbers;
  numbers.reserve(config.nodes.size());
  for (const auto& node : config.nodes) numbers.push_back(node.number);
  certificate_order order{
      .directory = directory.certificates(), .cluster = config.cluster, .nodes = std::move(numbers)};
  order.now = now;
  make_certificates(order);
}

certificate_renewal::certificate_renewal(boost::asio::io_context& io, cluster_directory directory,
                                         cluster_config config,
                                         std::function<void(const std::string&)> on_error, options settings)
    : timer_{io},
      directory_{std::move(directory)},
      config_{std::move(config)},
      on_error_{std::move(on_error)},
      options_{std::move(settings)} {}

void certificate_renewal::start() {
  if (!config_.tls) return;
  timer_.expires_after(options_.every);
  timer_.async_wait([this](const boost::system::error_code& error) {
    if (error) return;
    renew();
    start();
  });
}

void certificate_renewal::renew() {
  std::string problem;
  try {
    certify_nodes(directory_, config_, options_.date());
  } catch (const std::runtime_error& error) {
    problem = std::string{"cannot renew the certificates: "} + error.what();
  }
  if (std::exchange(last_error_, problem) != problem && !problem.empty()) on_error_(problem);
}

}  // namespace bulwark::cluster
