// SPDX-License-Identifier: BSD-3-Clause
// docs/tutorial.md uses these jobs from step 5 on.
#pragma once

#include <stdexcept>
#include <string>

#include "till.hpp"

namespace post {
struct parcel {
  using answer = std::string;
  std::string order{};
};
}  // namespace post
BULWARK_MESSAGES(post, 1100, parcel)

inline std::string ship(const post::parcel& parcel, const job_attempt& attempt) {
  if (attempt.number == 1) throw std::runtime_error{"the van is away"};
  return parcel.order + " is on its way";
}

inline caf::behavior ordering(service_actor* self, const services& names) {
  return handlers(self, [jobs = job_queue{names}](const std::string& order) {
    return jobs.submit(order, post::parcel{order}).then([=](bool) {
      return jobs.result<post::parcel>(order, 8s);
    });
  });
}
