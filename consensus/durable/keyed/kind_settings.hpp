// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/keyed_service.hpp"
#include "core/keys/host_context.hpp"

namespace bulwark::consensus::keys {

/// Translates the options of a keyed service for the core of its host.
[[nodiscard]] host_settings settings_of(const keyed_kind& kind, const service_actor& host);

}  // namespace bulwark::consensus::keys
