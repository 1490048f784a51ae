// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <string>
#include <utility>

namespace bulwark {

/// Refers to the actors of a keyed service; see services::keyed(). It is cheap to copy and thread-safe.
class keyed_ref {
 public:
  explicit keyed_ref(caf::actor host) : host_{std::move(host)} {}

  /// Returns a handle for the actor of this key, which may run on any node or not at all. Creating the handle
  /// does not activate the actor.
  [[nodiscard]] caf::actor operator[](std::string key) const;

  /// Returns this node's host of the service, which takes a keyed_letter.
  [[nodiscard]] const caf::actor& host() const noexcept { return host_; }

  /// Returns the name of the service's host in services::local().
  [[nodiscard]] static std::string host_name(const std::string& service) { return "keyed/" + service; }

 private:
  caf::actor host_;
};

}  // namespace bulwark
