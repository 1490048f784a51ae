// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <utility>

#include "bulwark/actors/later.hpp"
#include "bulwark/testkit/reply.hpp"

namespace bulwark::testkit {

/// Starts the future in a new actor. Run the system, and then inspect the reply.
template <class T>
std::shared_ptr<const reply<T>> started(caf::actor_system& system, later<T> future) {
  auto result = std::make_shared<reply<T>>();
  system.spawn(
      [future = std::move(future)](service_actor* self, std::shared_ptr<reply<T>> destination) {
        future.start(self, [self, destination](caf::expected<T> outcome) {
          if (outcome)
            destination->value = std::move(*outcome);
          else
            destination->error = std::move(outcome.error());
          self->quit();
        });
      },
      result);
  return result;
}

}  // namespace bulwark::testkit
