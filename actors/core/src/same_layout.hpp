// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/core/object_form.hpp"

namespace bulwark {

/// Returns whether the texts alone show that two parts are encoded alike. They do not if a part refers to an
/// enclosing object, which may differ.
[[nodiscard]] inline bool have_same_layout(const form_part& newer, const form_part& older) {
  return newer.text == older.text && !newer.text.contains('^');
}

}  // namespace bulwark
