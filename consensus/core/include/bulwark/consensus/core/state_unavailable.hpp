// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <stdexcept>

namespace bulwark::consensus {

/// A replicated state throws this before it has changed anything, to make the caller retry. The caller gets
/// `not_done`.
struct state_unavailable : std::runtime_error {
  using std::runtime_error::runtime_error;
};

}  // namespace bulwark::consensus
