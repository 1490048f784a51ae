// SPDX-License-Identifier: BSD-3-Clause
// Built without the check of downcasts: the headers of CAF's mailbox cast the end of an empty list to an
// element that they never read.
#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/compat.hpp"

namespace bulwark::detail {

std::vector<caf::mailbox_element_ptr> mailbox_actor::take_mail(bool (*is_wanted)(const caf::mailbox_element&),
                                                               bool for_good) {
  if (for_good)
    mailbox().close();
  else
    mailbox().fetch_more();
  std::vector<caf::mailbox_element_ptr> wanted;
  const auto take_from = [&](auto& queue) {
    std::vector<caf::mailbox_element_ptr> rest;
    while (auto element = queue.take_front())
      (is_wanted(*element) ? wanted : rest).push_back(std::move(element));
    for (auto& element : rest) queue.push_back(std::move(element));
  };
  take_from(get_urgent_queue());
  take_from(get_normal_queue());
  return wanted;
}

}  // namespace bulwark::detail
