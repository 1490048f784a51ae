// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <utility>

#include "bulwark/actors/untyped_task.hpp"

/// This header is internal and is not installed.
namespace bulwark::detail {

/// Returns a task that calls `start(const asking&, receiver_ptr)`. If that starts a coroutine which already
/// exists, set `has_coroutine`.
template <class Start>
[[nodiscard]] untyped_task task_of(bool may_change, Start start, bool has_coroutine = false) {
  struct recipe final : task_recipe {
    recipe(Start&& source, bool is_once) : function{std::move(source)}, runs_once{is_once} {}
    void start(const asking& context, receiver_ptr receiver) const override {
      function(context, std::move(receiver));
    }
    [[nodiscard]] bool is_coroutine() const noexcept override { return runs_once; }
    const Start function;
    const bool runs_once;
  };
  return {new recipe{std::move(start), has_coroutine}, may_change};
}

/// Returns a receiver that calls `receive(void* value, caf::error)`.
template <class Receive>
[[nodiscard]] receiver_ptr receiver_of(Receive receive) {
  struct receiver final : outcome_receiver {
    explicit receiver(Receive&& source) : function{std::move(source)} {}
    void receive(void* value, caf::error error) override { function(value, std::move(error)); }
    Receive function;
  };
  return {new receiver{std::move(receive)}, false};
}

}  // namespace bulwark::detail
