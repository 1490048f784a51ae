// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "bulwark/consensus/application_part.hpp"
#include "bulwark/parts/front_options.hpp"

namespace bulwark::fuzz {

/// A real frontend on loopback, without a cluster behind it. It runs until the process ends.
class running_frontend {
 public:
  explicit running_frontend(const std::function<application_part(front_options)>& make_part);

  /// Sends the bytes on a new connection, and returns all that comes back. Aborts if the frontend leaves the
  /// connection hanging.
  [[nodiscard]] std::string exchange(std::string_view bytes) const;

 private:
  std::uint16_t port_ = 0;
  caf::actor actor_;
};

}  // namespace bulwark::fuzz
