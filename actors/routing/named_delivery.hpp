// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/mailbox_element.hpp>
#include <optional>
#include <utility>

#include "bulwark/actors/core/delivery_log.hpp"
#include "runtime/wrapped_element.hpp"

namespace bulwark {

/// A message that came from another node with the name that its router gave it: a gate sends it in a name of
/// its own, by which nobody could tell that it comes again.
class named_delivery final : public wrapped_element {
 public:
  named_delivery(caf::mailbox_element_ptr inner, delivery_id name)
      : wrapped_element{std::move(inner)}, id{std::move(name)} {}

  const delivery_id id;
};

/// How the router that sent this request names it; nothing if it came from none that delivers at least once.
[[nodiscard]] std::optional<delivery_id> named_by_router(const caf::mailbox_element& request);

}  // namespace bulwark
