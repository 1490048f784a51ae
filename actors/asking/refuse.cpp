// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/refuse.hpp"

#include <charconv>
#include <stdexcept>

namespace bulwark {

caf::error refuse(unsigned status, const std::string& reason) {
  if (status / 100 != 4)
    throw std::invalid_argument{"refuse() got the status " + std::to_string(status) +
                                "; expected 400 to 499"};
  return caf::make_error(detail::http_error::refused, std::to_string(status) + ' ' + reason);
}

std::string detail::to_string(http_error error) {
  switch (error) {
    case http_error::none: return "none";
    case http_error::refused: return "refused";
    case http_error::call_rejected: return "call_rejected";
  }
  return "unknown";
}

std::optional<std::pair<unsigned, std::string>> detail::refusal_in(const caf::error& error) {
  if (error != http_error::refused || !error.context().match_elements<std::string>()) return std::nullopt;
  const auto& text = error.context().get_as<std::string>(0);
  unsigned status = 0;
  std::from_chars(text.data(), text.data() + text.size(), status);
  if (status / 100 != 4 || text.size() < 4) return std::nullopt;
  return std::pair{status, text.substr(4)};
}

}  // namespace bulwark
