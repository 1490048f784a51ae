// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_system.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <future>

namespace bulwark::test {

/// Runs `function` on the network thread after all work that is queued there, and waits for it.
template <class Function>
void in_network(caf::actor_system& system, Function function) {
  std::promise<void> done;
  system.middleman().backend().post([&] {
    function();
    done.set_value();
  });
  done.get_future().get();
}

}  // namespace bulwark::test
