// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "host_shards.hpp"
#include "index_builder.hpp"
#include "request_records.hpp"

namespace bulwark::consensus::keys {

/// Connects the parts of a host_core. Each part can use only those that it is given here.
struct host_parts {
  const host_context& context;
  host_shards shards{};
  row_revisions revisions{};
  row_reads reads{context, revisions};
  key_wakeups wakeups{};
  save_queue saves{context, revisions, reads};
  key_actors actors{context};
  request_records records{context, saves, reads, revisions};
  key_reminders reminders{context, saves};
  key_outboxes outboxes{context, saves, wakeups};
  key_locks locks{context, saves, actors, wakeups};
  key_offers offers{context, saves, actors, locks, wakeups, reads};
  key_claims claims{context, saves, wakeups};
  turn_checks checks{context, saves, claims, wakeups};
  key_upkeep upkeep{context, saves};
  index_builder builder{context, shards};
};

}  // namespace bulwark::consensus::keys
