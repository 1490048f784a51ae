// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/application_part.hpp"

namespace bulwark {

/// Returns the options of tracing, the command `trace` and, if a collector is configured, the OTLP exporter.
[[nodiscard]] application_part trace_export();

}  // namespace bulwark
