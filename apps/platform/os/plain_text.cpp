// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/plain_text.hpp"

namespace bulwark::cluster {

std::string shell_word(std::string_view text) {
  constexpr std::string_view safe{"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_@%+=:,./-"};
  if (!text.empty() && text.find_first_not_of(safe) == std::string_view::npos) return std::string{text};
  std::string out{"'"};
  for (const char c : text) {
    if (c == '\'')
      out += "'\\''";
    else
      out += c;
  }
  return out + "'";
}

}  // namespace bulwark::cluster
