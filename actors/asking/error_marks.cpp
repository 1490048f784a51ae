// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/error_marks.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <charconv>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/refuse.hpp"

namespace bulwark::detail {

namespace {

constexpr std::string_view internal_error_mark = "internal error: ";
constexpr std::string_view retry_delay_mark = "; Retry-After: ";

}  // namespace

caf::error internal_error(const std::string& text) {
  return caf::make_error(caf::sec::invalid_argument, std::string{internal_error_mark} + text);
}

bool is_internal_error(const caf::error& error) {
  return error && error.context().match_elements<std::string>() &&
         error.context().get_as<std::string>(0).starts_with(internal_error_mark);
}

bool quotes_internal_error(std::string_view text) { return text.contains(internal_error_mark); }

std::string with_retry_delay(const std::string& text, std::chrono::seconds delay) {
  return text + std::string{retry_delay_mark} + std::to_string(delay.count());
}

duration retry_delay_in(std::string_view text) {
  constexpr std::uint64_t seconds_max = 3600;
  const auto mark = text.rfind(retry_delay_mark);
  if (mark == std::string_view::npos) return {};
  // Other errors, and exceptions, may quote what a user has written.
  const std::array causes{
      caf::make_error(service_error::overloaded), caf::make_error(service_error::partly_done),
      caf::make_error(caf::sec::unexpected_response), caf::make_error(http_error::call_rejected)};
  if (std::ranges::none_of(causes,
                           [&](const caf::error& cause) { return text.starts_with(error_text(cause)); }) ||
      !text.substr(0, text.find_last_not_of("0123456789", mark - 1)).ends_with(" responded with status"))
    return {};
  std::uint64_t seconds = 0;
  std::from_chars(text.data() + mark + retry_delay_mark.size(), text.data() + text.size(), seconds);
  return std::chrono::seconds{std::min(seconds, seconds_max)};
}

}  // namespace bulwark::detail
