// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <vector>

#include "bulwark/consensus/messages.hpp"

namespace bulwark::consensus {

/// A batch of `submit` requests in one process-local message. One `submit_results` is returned when the last
/// request has finished, so batch only requests that take similar time. If any request is invalid, its error
/// is returned and none is executed.
struct submit_several {
  std::vector<submit> all;
};

struct submit_results {
  std::vector<submit_result> all;  ///< The results are in the order of the requests.
};

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::submit_several)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::submit_results)
