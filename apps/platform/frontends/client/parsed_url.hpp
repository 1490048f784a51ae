// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <string_view>

namespace bulwark::fronts {

struct parsed_url {
  /// Throws std::invalid_argument. Its text never quotes the URL, which may contain a secret.
  explicit parsed_url(std::string_view url);

  [[nodiscard]] std::string origin() const { return (uses_tls ? "https://" : "http://") + authority; }

  bool uses_tls = false;
  std::string authority, host, port, target;
};

}  // namespace bulwark::fronts
