// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor_system.hpp>
#include <caf/io/middleman.hpp>
#include <caf/io/network/multiplexer.hpp>
#include <future>

namespace bulwark::test {

/// Runs `what` in the thread of the network, behind all that waits for it.
template <class What>
void in_network(caf::actor_system& system, What what) {
  std::promise<void> done;
  system.middleman().backend().post([&] {
    what();
    done.set_value();
  });
  done.get_future().get();
}

}  // namespace bulwark::test
