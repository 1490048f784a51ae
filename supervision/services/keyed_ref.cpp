// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/keyed_ref.hpp"

#include <caf/all.hpp>

#include "bulwark/supervision/keyed_letter.hpp"

namespace bulwark {

caf::actor keyed_ref::operator[](std::string key) const {
  return make_relay(host_->home_system(), [host = host_, key = std::move(key)](const letter& message) {
    // The sender and id are kept, so that a rejection along the way reaches the requester.
    post_letter(host, {message.sender, message.id, caf::make_message(keyed_letter{key, message})});
  });
}

}  // namespace bulwark
