// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <utility>

#include "bulwark/actors/core/trace_context.hpp"

namespace bulwark::request_tracing {

/// Makes a span the current one of this thread, for the lifetime of this object.
class scope {
 public:
  explicit scope(const trace_context& context) noexcept : outer_{std::exchange(active, context)} {}
  scope(const scope&) = delete;
  scope& operator=(const scope&) = delete;
  ~scope() { active = outer_; }

 private:
  friend trace_context current() noexcept;

  static inline constinit thread_local trace_context active{};
  trace_context outer_;
};

/// Returns the span of the request that this thread is handling, if any.
[[nodiscard]] inline trace_context current() noexcept { return scope::active; }

}  // namespace bulwark::request_tracing
