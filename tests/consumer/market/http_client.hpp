// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

namespace market {

/// Posts to a port on loopback. Returns the HTTP status, or 0 if no response arrives within 5 s.
int http_post(int port, const std::string& path, const std::string& idempotency_key, const std::string& body);

}  // namespace market
