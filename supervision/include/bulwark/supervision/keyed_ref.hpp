// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <string>
#include <utility>

namespace bulwark {

/// The actors of a keyed service; see services::keyed(). A handle: cheap to copy, thread-safe.
class keyed_ref {
 public:
  explicit keyed_ref(caf::actor host) : host_{std::move(host)} {}

  /// Stands for the actor of this key, wherever and whether it runs. Making one starts nothing.
  [[nodiscard]] caf::actor operator[](std::string key) const;

  /// Of the host of such a service among services::local().
  [[nodiscard]] static std::string host_name(const std::string& service) { return "keyed/" + service; }

 private:
  caf::actor host_;
};

}  // namespace bulwark
