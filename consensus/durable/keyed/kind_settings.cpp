// SPDX-License-Identifier: BSD-3-Clause
#include "kind_settings.hpp"

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/quota.hpp"
#include "log/random_not_zero.hpp"

namespace bulwark::consensus::keys {

host_settings settings_of(const keyed_kind& kind, const service_actor& host) {
  // A deterministic_system has no seeded random source.
  const bool lacks_seed = has_virtual_time(host.home_system()) && !is_simulated();
  return {.service = kind.name,
          .idle = kind.options.idle,
          .turn_limit = kind.options.turn_limit,
          .request_retention = kind.options.request_retention,
          .receipt_retention = kind.options.receipt_retention,
          .waiting_for_key_max = kind.options.waiting_for_key_max,
          .bytes_max = size_limit(kind.options.bytes_max, false),
          .request_bytes_max = size_limit(kind.options.request_bytes_max, false),
          .key_bytes_max = kind.key_bytes_max,
          .size_option = kind.size_option,
          .needs_version_3 = kind.needs_version_3,
          .waits_for_outbox = kind.waits_for_outbox,
          .first_number = lacks_seed ? host.id() << 32 : random_not_zero() / 2,
          .is_preemptible = kind.options.takeover == key_takeover::at_once,
          .name_retention = kind.name_retention,
          .bytes_max_on_disk = size_limit(kind.options.bytes_max, true),
          .request_bytes_max_on_disk = size_limit(kind.options.request_bytes_max, true),
          .indexes = kind.indexes};
}

}  // namespace bulwark::consensus::keys
