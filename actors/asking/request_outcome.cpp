// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/request_outcome.hpp"

#include <caf/all.hpp>
#include <map>
#include <mutex>

#include "bulwark/actors/messages.hpp"

namespace bulwark {

namespace {

struct told_outcomes {
  std::mutex mutex;
  std::map<error_category, request_outcome (*)(std::uint8_t)> by_category;
};

/// Never destroyed, as threads may still ask while the process ends.
told_outcomes& all_told() {
  static auto& all = *new told_outcomes;
  return all;
}

request_outcome outcome_of_service(service_error code) {
  switch (code) {
    case service_error::overloaded:
    case service_error::no_worker:
    case service_error::expired:
    case service_error::not_handled:
    case service_error::fenced: return request_outcome::not_done;
    default: return request_outcome::unknown;
  }
}

}  // namespace

request_outcome outcome_of(const caf::error& why) {
  if (!why || why.category() == category_of<caf::exit_reason>) return request_outcome::unknown;
  if (why.category() == category_of<service_error>) return outcome_of_service(service_error{why.code()});
  if (why.category() == category_of<caf::sec>) {
    const bool is_final = why == caf::sec::invalid_argument || why == caf::sec::unexpected_message ||
                          why == caf::sec::unknown_type;
    return is_final ? request_outcome::refused : request_outcome::unknown;
  }
  auto& all = all_told();
  const std::lock_guard guard{all.mutex};
  const auto found = all.by_category.find(why.category());
  return found == all.by_category.end() ? request_outcome::refused : found->second(why.code());
}

void tell_outcomes(error_category category, request_outcome (*of_code)(std::uint8_t code)) {
  auto& all = all_told();
  const std::lock_guard guard{all.mutex};
  all.by_category[category] = of_code;
}

const char* to_string(request_outcome what) noexcept {
  switch (what) {
    case request_outcome::not_done: return "not_done";
    case request_outcome::refused: return "refused";
    case request_outcome::unknown: break;
  }
  return "unknown";
}

}  // namespace bulwark
