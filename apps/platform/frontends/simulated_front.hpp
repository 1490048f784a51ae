// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <string>

#include "bulwark/parts/front_options.hpp"
#include "bulwark/parts/http_routes.hpp"
#include "bulwark/supervision/services.hpp"

/// In a test cluster, a frontend opens no port. It receives its requests as messages.
namespace bulwark::fronts {

/// A line frontend uses only the bodies of the request and the response.
using request_handler = std::function<later<http_answer>(const http_request&)>;

/// Returns the child "NAME-front".
[[nodiscard]] child simulated_front(const std::string& name, const services& node, request_handler handler,
                                    duration answer_limit);

/// Sends a request to that child. An error means that the connection was refused or lost.
later<http_answer> ask_simulated_front(const std::string& name, const services& node, http_request request);

/// Calls the handler of a request, turns its exception into an error, and applies the frontend's timeout.
template <class T, class Handler>
later<T> guarded_answer(const Handler& handler, const front_options& options) {
  try {
    return handler().within(options.answer_limit);
  } catch (...) {
    return error_of_exception(std::current_exception());
  }
}

}  // namespace bulwark::fronts
