// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/request_outcome.hpp"

#include <caf/all.hpp>
#include <map>
#include <mutex>

#include "bulwark/actors/messages.hpp"

namespace bulwark {

namespace {

struct outcome_registry {
  std::mutex mutex;
  std::map<error_category, request_outcome (*)(std::uint8_t)> by_category;
};

/// The registry is never destroyed, because threads may still use it while the process exits.
outcome_registry& registered_outcomes() {
  static auto& registry = *new outcome_registry;
  return registry;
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

request_outcome outcome_of(const caf::error& error) {
  if (!error || error.category() == category_of<caf::exit_reason>) return request_outcome::unknown;
  if (error.category() == category_of<service_error>) return outcome_of_service(service_error{error.code()});
  if (error.category() == category_of<caf::sec>) {
    const bool is_final = error == caf::sec::invalid_argument || error == caf::sec::unexpected_message ||
                          error == caf::sec::unknown_type;
    return is_final ? request_outcome::refused : request_outcome::unknown;
  }
  auto& registry = registered_outcomes();
  const std::lock_guard guard{registry.mutex};
  const auto found = registry.by_category.find(error.category());
  return found == registry.by_category.end() ? request_outcome::refused : found->second(error.code());
}

void tell_outcomes(error_category category, request_outcome (*classify)(std::uint8_t code)) {
  auto& registry = registered_outcomes();
  const std::lock_guard guard{registry.mutex};
  registry.by_category[category] = classify;
}

const char* to_string(request_outcome outcome) noexcept {
  switch (outcome) {
    case request_outcome::not_done: return "not_done";
    case request_outcome::refused: return "refused";
    case request_outcome::unknown: break;
  }
  return "unknown";
}

}  // namespace bulwark
