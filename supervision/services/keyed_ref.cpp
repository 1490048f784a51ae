// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/keyed_ref.hpp"

#include <caf/all.hpp>

#include "bulwark/supervision/keyed_letter.hpp"

namespace bulwark {

caf::actor keyed_ref::operator[](std::string key) const {
  return make_relay(host_->home_system(), [host = host_, key = std::move(key)](const letter& what) {
    // With the same sender and id, so that whatever refuses it on the way answers who asked.
    post_letter(host, {what.sender, what.id, caf::make_message(keyed_letter{key, what})});
  });
}

}  // namespace bulwark
