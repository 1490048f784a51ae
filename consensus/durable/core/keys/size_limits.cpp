// SPDX-License-Identifier: BSD-3-Clause
#include "size_limits.hpp"

#include <algorithm>

#include "core/table/key_records.hpp"
#include "key_activation.hpp"

namespace bulwark::consensus::keys {

namespace {

/// Messages for receivers that fail get this much extra room, so that the key can still reach the others.
constexpr std::size_t stuck_outbox_bytes_max = 3 * kept_bytes_max;

std::string too_large(const std::string& subject, std::size_t bytes, std::size_t limit) {
  return subject + " takes " + std::to_string(bytes) + " bytes; expected at most " + std::to_string(limit);
}

std::string check_table_size(const host_context& context, const key_request& turn) {
  const auto& settings = context.settings;
  if (context.moment.is_disk_short && !turn.continues_work)
    return "a node's disk is almost full; delete data, or give it more space";
  if (turn.as<outbox_message>() && context.table.key_bytes / 2 < context.bytes_max()) return {};
  if (!context.table.is_full) return std::string{turn.continues_work ? "" : context.effects.memory_problem()};
  // The keys of bulwark's own services cannot be deleted.
  const char* remedy =
      settings.service.starts_with("bulwark.") ? "wait until older entries expire" : "delete keys";
  return "the keyed service " + settings.service + " is full; " + remedy + ", or raise " +
         settings.size_option;
}

}  // namespace

std::string check_key_size(const host_context& context, const key_activation& activation,
                           const key_request& turn, const kept_key& after) {
  if (const auto written = size_of_writes(after.extension().writes); written > kept_bytes_max)
    return too_large("what it writes to its collections", written, kept_bytes_max);
  const auto& extension = activation.stored().extension();
  auto bytes = after.size();
  if (turn.passes_lock())  // A transaction sees only its own messages.
    for (const auto& earlier : extension.outbox) bytes += earlier.size();
  if (bytes <= activation.stored().size())
    return element_bytes_of(after) > element_bytes_of(activation.stored()) ? check_table_size(context, turn)
                                                                           : "";
  // A delivery frees space at its sender. Without a reserve, two full keys could wait for each other forever.
  auto limit = context.settings.key_bytes_max + (turn.as<outbox_message>() ? kept_bytes_max : 0);
  if (bytes > limit)
    limit += std::min(stuck_outbox_bytes_max, key_outboxes::bytes_stuck_elsewhere(activation, after));
  if (bytes > limit)
    return too_large(extension.outbox.empty() ? "it" : "with its undelivered outbox, it", bytes, limit);
  // A key with a label is a workflow, which must be able to finish so that its space is freed.
  return extension.label.empty() ? check_table_size(context, turn) : "";
}

std::string check_reply_size(const packed& reply) {
  if (reply.size() <= kept_bytes_max) return {};
  return too_large("the reply to an idempotent request", reply.size(), kept_bytes_max);
}

}  // namespace bulwark::consensus::keys
