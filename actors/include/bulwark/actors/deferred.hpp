// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <utility>

#include "bulwark/actors/later.hpp"

namespace bulwark {

/// Returns a future that calls `function()` each time it is started, and yields what that returns. A
/// coroutine runs only once, so it needs this to be retried or hedged.
///
///     deferred([=] { return charge(order); }).retry()
template <class Function>
auto deferred(Function function) {
  return later<done>{done{}}.then(std::move(function));
}

}  // namespace bulwark
