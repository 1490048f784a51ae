// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <vector>

#include "bulwark/consensus/application_part.hpp"

namespace bulwark {

/// Returns parts that may depend on the values of the application's options.
///
///     .options = {bind_option("invoice-cron", cron, "when the invoices are written")},
///     .parts = parts_from_options([&] { return std::vector{durable_jobs(...), schedules({{"invoices", cron,
///     ...}})}; })
///
/// `make_parts` is called here, while the options have their defaults, to learn the stored states, commands
/// and options of the parts. A node calls it once more after it has read its options, and runs those parts.
/// It does not start if they store other states than the first ones. Call this function in main().
[[nodiscard]] std::vector<application_part> parts_from_options(
    const std::function<std::vector<application_part>()>& make_parts);

}  // namespace bulwark
