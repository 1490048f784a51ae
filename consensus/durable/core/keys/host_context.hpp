// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>

#include "core/data/record_indexer.hpp"
#include "host_effects.hpp"

namespace bulwark::consensus::keys {

/// Has the fields of keyed_kind and keyed_options that the core needs. They are explained there.
struct host_settings {
  std::string service;
  duration idle, turn_limit, request_retention, receipt_retention;
  std::size_t waiting_for_key_max;
  std::uint64_t bytes_max, request_bytes_max;
  std::size_t key_bytes_max = kept_bytes_max;
  std::string size_option{};
  bool needs_version_3 = false;
  bool waits_for_outbox = false;
  /// Requests and outbox entries are numbered from here. The ranges of two hosts should not overlap.
  std::uint64_t first_number = 0;
  bool is_preemptible = false;  ///< See key_takeover::at_once.
  duration name_retention{};
  /// These replace the two size limits once the table is on disk.
  std::uint64_t bytes_max_on_disk = 0, request_bytes_max_on_disk = 0;
  std::vector<index_definition> indexes{};  ///< The program declares these.
};

/// Describes the node at the start of an event.
struct host_moment {
  instant now{};
  bool sheds_load = true;
  bool is_on_disk = false;     ///< The table's rows are on disk.
  bool is_disk_short = false;  ///< They must not grow.
};

/// Has what the last view has said about the table.
struct table_facts {
  bool is_version_2 = false, is_version_3 = false, is_version_6 = false;
  bool is_full = false;
  bool are_requests_full = false;
  std::uint64_t key_bytes = 0;
  std::string isolated_key{};
  packed erased_state{};  ///< An erased key stores this state. It is usually empty.

  // Version 7
  [[nodiscard]] bool has_rows() const { return revision > 0; }
  std::uint64_t revision = 0;
  guard_value guard{};
  bool are_resets_full = false;
  table_clocks clocks{};
  std::int64_t sent_ms = 0;  ///< These two are exchange::now_ms and exchange::retention_ms of that view.
  std::int64_t request_retention_ms = 0;

  // Version 9
  bool is_version_9 = false;
  std::uint64_t catalog_version = 0;
};

/// Has the inputs that all parts of a host_core read. Only the host_core itself changes them.
struct host_context {
  [[nodiscard]] instant now() const { return moment.now; }
  [[nodiscard]] bool has_lease() const { return moment.now < lease_end; }

  [[nodiscard]] std::uint64_t bytes_max() const {
    return moment.is_on_disk ? settings.bytes_max_on_disk : settings.bytes_max;
  }
  [[nodiscard]] std::uint64_t request_bytes_max() const {
    return moment.is_on_disk ? settings.request_bytes_max_on_disk : settings.request_bytes_max;
  }

  /// Returns upper bounds of the table's clocks, from which new rows count their retention.
  [[nodiscard]] table_clocks latest_clocks() const {
    const auto passed_ms =
        std::chrono::ceil<std::chrono::milliseconds>(now() - (lease_end - holder_lease)).count();
    return {std::max(table.sent_ms, table.clocks.requests_ms) + passed_ms,
            table.clocks.receipts_ms + passed_ms, table.clocks.keys_ms + passed_ms};
  }
  /// Returns false if the request needs a feature that some node still lacks.
  [[nodiscard]] bool supports(const key_request& request) const {
    return table.is_version_3 ||
           !(settings.needs_version_3 || request.as<lock_operation>() || request.as<outbox_message>());
  }
  [[nodiscard]] host_error unsupported_error() const {
    return {host_error::code::not_handled,
            "transactions, outboxes and workflows are off until every node has started with this release "
            "of bulwark and with the service " +
                settings.service};
  }

  [[nodiscard]] host_error unsupported_data_error() const {
    return {
        host_error::code::not_handled,
        "unique values, collections and files are off until the upgrade of bulwark is finalized, and every "
        "node has started with the service " +
            settings.service};
  }

  const host_settings settings;
  host_effects& effects;
  host_moment moment{};
  instant lease_end{};
  table_facts table{};
  record_indexer indexer{};  ///< It has the indexes of the last view.
};

struct key_activation;

}  // namespace bulwark::consensus::keys
