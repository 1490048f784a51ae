// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <optional>
#include <unordered_map>
#include <vector>

#include "row_reads.hpp"
#include "save_queue.hpp"

namespace bulwark::consensus::keys {

/// Finds out whether idempotent calls and the messages of outboxes were handled before, and records that
/// they were.
///
/// Invariant: All copies of a request that are at the host share one record_lookup, until their replies are
///            saved. So a repetition either finds the outcome there, or is looked up after the table has it.
class request_records {
 public:
  request_records(const host_context& context, save_queue& saves, row_reads& reads, row_revisions& revisions)
      : context_{context}, saves_{saves}, reads_{reads}, revisions_{revisions} {}

  /// Sets `request.lookup` if the request needs one. That must be reset if the request leaves the host.
  void look_up(key_request& request);
  /// Returns nothing if the handler must run. @pre The request's lookup has its record.
  [[nodiscard]] std::optional<key_reply> known_reply(const key_activation& activation,
                                                     const key_request& request) const;

  void record_reply(key_activation& activation, const key_request& call, const packed& reply);
  void record_receipt(key_activation& activation, const key_request& delivery);
  /// Version 1 of the table has no request records, so it stores the last replies in the key.
  void add_reply_for_version_1(kept_key& stored, const idempotent_call& call, const packed& reply) const;

  /// Erases the row unless a request is using it. @pre The host serves its shard, and the summary is current.
  void erase(request_change old);

  [[nodiscard]] bool needs_exchange() const { return !expired_.empty(); }
  /// Adds the retention to the margin in `command.retention_ms`.
  void fill(exchange& command);
  void settle();
  /// The table has reached version 7, so the lookups that went through the log must learn their rows.
  void read_missing_rows();

 private:
  using lookup_index = std::unordered_map<std::string_view, std::weak_ptr<record_lookup>>;

  [[nodiscard]] std::shared_ptr<record_lookup> open(const std::string& key, std::string id);
  [[nodiscard]] std::shared_ptr<record_lookup> add_to_index(record_lookup added);
  void store(key_activation& activation, unsaved_request request);
  [[nodiscard]] std::optional<key_reply> refuse_if_full(const char* subject) const;

  const host_context& context_;
  save_queue& saves_;
  row_reads& reads_;
  row_revisions& revisions_;
  /// Lookups remove themselves from the index, and may outlive this object.
  const std::shared_ptr<lookup_index> index_ = std::make_shared<lookup_index>();
  std::vector<request_change> expired_;
  /// These stand in for the rows of `expired_` and of the exchange in flight.
  std::vector<std::shared_ptr<record_lookup>> erasing_, in_flight_;
};

}  // namespace bulwark::consensus::keys
