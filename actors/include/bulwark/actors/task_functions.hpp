// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <utility>

#include "bulwark/actors/untyped_task.hpp"

/// This header is internal and is not installed.
namespace bulwark::detail {

/// Returns a task that calls `start(const asking&, receiver_ptr)`.
template <class Start>
[[nodiscard]] untyped_task task_of(bool may_change, Start start) {
  struct recipe final : task_recipe {
    explicit recipe(Start&& source) : function{std::move(source)} {}
    void start(const asking& context, receiver_ptr receiver) const override {
      function(context, std::move(receiver));
    }
    const Start function;
  };
  return {new recipe{std::move(start)}, may_change};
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
