// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/node_warnings.hpp"

// This header is internal and is not installed.

namespace bulwark::consensus {

/// Shows `text` in `status` and logs it, or clears the warning if `text` is empty. Use the level `note` for
/// anything that a deployment can fix, because a `problem` would block the rolling restart.
inline void set_status(const std::string& key, const std::string& text,
                       warning_level level = warning_level::note) {
  if (text.empty())
    process_warnings().clear(key);
  else if (process_warnings().warn({key, level, text}))
    complain(key, text);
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
