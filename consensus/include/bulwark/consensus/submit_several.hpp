// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <vector>

#include "bulwark/consensus/messages.hpp"

namespace bulwark::consensus {

/// Like as many `submit`s, for the price of one message; it stays within the process. Answered by one
/// `submit_results` when the last has ended, so put together only what takes equally long. An error: one of
/// them would have got it, and nothing was done.
struct submit_several {
  std::vector<submit> all;
};

struct submit_results {
  std::vector<submit_result> all;  ///< in the order of the submits
};

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::submit_several)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::submit_results)
