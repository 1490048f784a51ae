// SPDX-License-Identifier: BSD-3-Clause
// This file is built without the sanitizer's downcast check, because CAF's mailbox headers cast the end of an
// empty list to an element that they never read.
#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/compat.hpp"

namespace bulwark::detail {

std::vector<caf::mailbox_element_ptr> mailbox_actor::take_mail(bool (*is_wanted)(const caf::mailbox_element&),
                                                               bool is_final) {
  if (is_final)
    mailbox().close();
  else
    mailbox().fetch_more();
  std::vector<caf::mailbox_element_ptr> wanted;
  const auto take_from = [&](auto& queue) {
    std::vector<caf::mailbox_element_ptr> rest;
    while (auto element = queue.take_front()) {
      auto& destination = is_wanted(*element) ? wanted : rest;
      destination.push_back(std::move(element));
    }
    // CAF does not empty a mailbox that is already closed. It may deliver one of these after on_exit(), and
    // those from the actor itself, such as timeouts, would keep it alive forever.
    if (is_final) return;
    for (auto& element : rest) queue.push_back(std::move(element));
  };
  take_from(get_urgent_queue());
  take_from(get_normal_queue());
  return wanted;
}

}  // namespace bulwark::detail
