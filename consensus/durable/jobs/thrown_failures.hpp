// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "bulwark/actors/packed.hpp"

/// A coroutine runs only after the function of its job or step has returned, and so does a callback of
/// then(). These functions give their exceptions the meaning that they have in that function.
namespace bulwark::consensus::jobs {

/// Returns the future with `convert` as its asking::on_exception.
inline later<packed> converting_exceptions(const later<packed>& future, caf::error (*convert)()) {
  const auto launch = [future, convert](asking context, later<packed>::taker callback) {
    context.on_exception = convert;
    future.start(context, std::move(callback));
  };
  return later<packed>{launch, future.may_change()};
}

inline constexpr std::string_view final_failure_mark = "no further attempt is wanted: ";

/// Stands for an exception that ends all attempts. Its outcome is `refused`, so retry() does not repeat it.
inline caf::error final_failure(const std::exception& refusal) {
  return caf::make_error(caf::sec::invalid_argument, std::string{final_failure_mark} + refusal.what());
}

/// Returns the text of that exception, or nothing for any other error.
inline std::optional<std::string> final_failure_text(const caf::error& error) {
  if (error != caf::sec::invalid_argument || !error.context().match_elements<std::string>())
    return std::nullopt;
  const auto text = error.context().get_as<std::string>(0);
  if (!text.starts_with(final_failure_mark)) return std::nullopt;
  return text.substr(final_failure_mark.size());
}

}  // namespace bulwark::consensus::jobs
