// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "monitor_port.hpp"
#include "net/web_port.hpp"

namespace bulwark::node {

using net::web_answer;
using net::web_request;

/// Serves the dashboard's files, /look and /change, after checking host, origin and token. It blocks.
[[nodiscard]] web_answer answer_for_page(const monitor_options& options, const web_request& request);

}  // namespace bulwark::node
