// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <utility>

#include "bulwark/actors/later.hpp"
#include "bulwark/testkit/reply.hpp"

namespace bulwark::testkit {

/// Starts a later<> in an actor of its own. Run the system, then look at the reply.
template <class T>
std::shared_ptr<const reply<T>> started(caf::actor_system& system, later<T> what) {
  auto result = std::make_shared<reply<T>>();
  system.spawn(
      [what = std::move(what)](service_actor* self, std::shared_ptr<reply<T>> into) {
        what.start(self, [self, into](caf::expected<T> got) {
          if (got)
            into->value = std::move(*got);
          else
            into->error = std::move(got.error());
          self->quit();
        });
      },
      result);
  return result;
}

}  // namespace bulwark::testkit
