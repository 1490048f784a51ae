// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/node/options.hpp"
#include "bulwark/supervision/core/node_registry.hpp"
#include "node/primary_service.hpp"

namespace bulwark::node {

/// Follows the cluster's setting for client TLS: issues and renews the node's certificate, and says how to
/// listen.
class client_tls {
 public:
  /// `options` must outlive it.
  explicit client_tls(const node_options& options) : options_{options} {}

  /// Falls back to loopback, with a warning, if other machines cannot be served by TLS.
  [[nodiscard]] client_listener listener_for(const enrolment::node_registry& known, instant now);

 private:
  [[nodiscard]] client_listener configured_listener() const;
  void issue_if_needed(const tls_files& files);
  [[nodiscard]] std::vector<std::string> host_names(const std::string& extra_hosts) const;

  const node_options& options_;
  std::string extra_hosts_;
  std::vector<std::string> issued_for_;
  instant next_check_{};
};

}  // namespace bulwark::node
