// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <functional>

#include "core/keys/turn_result.hpp"

namespace bulwark::consensus::keys {

/// Returns a keyed actor's reply to that actor, which then sends a turn_report.
struct turn_over {
  caf::message answer;
};

/// Reports the reply and the changes of a keyed actor to its host.
struct turn_report {
  std::string key;
  caf::message answer;
  turn_result result;  ///< Its state is in the actor's own form, and its outcome and reply are not set.
};

/// Notifies the host that the actor of a key has exited.
struct key_ended {
  std::string key;
  caf::actor_id actor;
  caf::error reason;
};

/// Makes the host run a function in a turn of its own.
struct host_task {
  std::function<void()> run;
};

}  // namespace bulwark::consensus::keys

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::turn_over)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::turn_report)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::key_ended)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::keys::host_task)
