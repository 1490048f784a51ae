// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string_view>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

/// Takes some of the frames that come by a connection in the place of CAF's actor for connections, each in
/// its turn. For the network's thread.
class frame_interceptor {
 public:
  virtual ~frame_interceptor() = default;

  /// `behind`: what has come behind the header so far, which may be less than its payload, or more.
  [[nodiscard]] virtual bool wants(std::string_view header, std::string_view behind) const = 0;

  /// The payload of the frame that it wanted. False: it is malformed, and the connection ends.
  virtual bool take(std::string_view payload, detail::host_of_caf* host) const = 0;
};

}  // namespace bulwark
