// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/load_shedding.hpp"

#include <string>

#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/policy_errors.hpp"
#include "bulwark/actors/simulated_process.hpp"

namespace bulwark {

namespace {

constexpr std::string_view shed_text = " is overloaded; retry later";

}  // namespace

load_shedding& process_shedding() { return process_local<load_shedding>(); }

caf::error overload_error(std::string_view queue) {
  return caf::make_error(service_error::overloaded, std::string{queue}.append(shed_text));
}

caf::error shed_request(std::string_view queue) {
  process_shedding().refused_requests.fetch_add(1, std::memory_order_relaxed);
  return overload_error(queue);
}

bool is_shed(const caf::error& error) {
  return error == service_error::overloaded && error.context().match_elements<std::string>() &&
         detail::text_without_mark(error).ends_with(shed_text);
}

bool is_memory_short() {
  const auto check = process_shedding().check_memory.load(std::memory_order_relaxed);
  return check && check();
}

}  // namespace bulwark
