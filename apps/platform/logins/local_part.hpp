// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/supervision/services.hpp"

namespace bulwark::logins {

/// Names the actor of a part that serves only its own node, and lets callers see whether the part exists.
struct local_part {
  /// Call this in application_part::prepare.
  void declare(const services& names) const { bind(names.local(name), reference(names)); }

  /// The part binds its actor to this stable reference.
  [[nodiscard]] caf::actor reference(const services& names) const {
    return names.local(std::string{name} + "/actor");
  }

  [[nodiscard]] caf::expected<caf::actor> find(const services& names) const {
    if (ref_stats(names.local(name)).state == ref_state::bound) return reference(names);
    return detail::internal_error(std::string{"the application lacks the part "} + name);
  }

  const char* name;
};

}  // namespace bulwark::logins
