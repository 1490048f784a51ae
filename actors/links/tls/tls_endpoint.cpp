// SPDX-License-Identifier: BSD-3-Clause
#include "tls_endpoint.hpp"

#include <filesystem>

#include "bulwark/actors/spdlog.hpp"

namespace bulwark {

std::shared_ptr<tls_endpoint> make_tls_endpoint(const tls_files& files, const std::string& cluster,
                                                std::uint32_t node) {
  auto credentials = std::make_shared<tls_credentials>(files, certificate_name(node, cluster));
  std::error_code ignored;
  const auto mode = std::filesystem::status(files.key, ignored).permissions();
  if ((mode & (std::filesystem::perms::others_read | std::filesystem::perms::group_read)) !=
      std::filesystem::perms::none)
    spdlog::warn("tls: others can read the private key in {}; expected mode 0600", files.key.string());
  return std::make_shared<tls_endpoint>(std::move(credentials), cluster);
}

void set_doorkeeper(tls_endpoint& of, tls_peer_authorizer keeper) {
  of.handshakes().set_doorkeeper(std::move(keeper));
}

}  // namespace bulwark
