// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/node_warnings.hpp"

// This header is internal and is not installed.

namespace bulwark::consensus {

/// Shows the text in `status` and logs it, or withdraws it if it is empty. Whatever a deploy can fix is only
/// a note, because a problem would stop that rolling restart.
inline void set_status(const std::string& about, const std::string& text,
                       warning_level level = warning_level::note) {
  if (text.empty())
    process_warnings().clear(about);
  else if (process_warnings().warn({about, level, text}))
    complain(about, text);
}

/// Returns a warning from 80 % of the limit on, and an empty string below that.
inline std::string capacity_warning(std::string_view subject, std::uint64_t used, std::uint64_t bytes_max,
                                    std::string_view option) {
  if (bytes_max == 0 || used < bytes_max / 5 * 4) return {};
  return std::string{subject} + " take " + std::to_string(100 * used / bytes_max) + " % of their limit of " +
         std::to_string(bytes_max) + " bytes, and more are refused at the limit; raise " +
         std::string{option};
}

}  // namespace bulwark::consensus
