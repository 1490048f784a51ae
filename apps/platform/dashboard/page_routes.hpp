// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "monitor_port.hpp"
#include "net/http_exchange.hpp"

namespace bulwark::node {

/// The files of the page, /look and /change, and who may have them. Blocks.
[[nodiscard]] web_answer answer_for_page(const monitor_options& options, const web_request& asked);

}  // namespace bulwark::node
