// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// Handles selected incoming frames of a connection in place of CAF's broker, in order of arrival. It runs in
/// the network thread.
class frame_interceptor {
 public:
  virtual ~frame_interceptor() = default;

  /// `lookahead` holds the bytes received after the header, which may be less or more than the payload.
  [[nodiscard]] virtual bool wants(std::string_view header, std::string_view lookahead) const = 0;

  /// Handles the payload of a wanted frame. Returns false if it is malformed, which closes the connection.
  virtual bool take(std::string_view payload, detail::host_of_caf* host) const = 0;
};

}  // namespace bulwark
