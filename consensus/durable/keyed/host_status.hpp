// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "key_status.hpp"

namespace bulwark::consensus::keys {

/// Collects the key_status of one host, and publishes it once a second. Problems expire by themselves.
class host_status {
 public:
  host_status(const keyed_kind& kind, caf::actor_id host) : kind_{kind}, host_{host} {}

  void note_schema_problem(std::string problem, instant now);
  void note_failed_delivery(const outgoing& entry, const caf::error& cause, std::uint32_t failures,
                            instant now);
  void on_view(const view& reply, bool keeps_old_default, bool is_on_disk, instant now);
  void withdraw() const { publish_status(kind_, host_, std::nullopt); }

 private:
  const keyed_kind& kind_;
  const caf::actor_id host_;
  key_status status_;
  instant next_update_{}, schema_problem_until_{}, outbox_problem_until_{};
  std::optional<instant> first_view_at_;
};

}  // namespace bulwark::consensus::keys
