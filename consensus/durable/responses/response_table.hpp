// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/consensus/core/expiring_table.hpp"
#include "bulwark/consensus/replicated.hpp"
#include "response_archive.hpp"
#include "storage/actors/table_machine.hpp"

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::responses, 180, given_answer, begin_once, end_once,
                              find_response)

namespace bulwark::consensus::responses {

BULWARK_FIELDS(expiring_table<given_answer>)
BULWARK_FIELDS(response_generation)
BULWARK_FIELDS(response_archive)

/// This replicated state ensures that an HTTP request is executed at most once. Version 1 evicts the oldest
/// keys when it exceeds its limits. Version 2 keeps keys until they expire. Version 4 moves older responses
/// to disk.
struct stored_responses {
  using commands = message_list<begin_once, end_once>;
  using queries = message_list<find_response>;
  static constexpr const char* state_name = "bulwark.http";
  static constexpr std::string_view baseline_forms = "(((s8)(84s8)(s(84s8))1)()([<s(84s8)>][<8s>]8))";
  static constexpr std::size_t count_max = 65'536;
  static constexpr std::size_t bytes_max = 64u << 20;
  static constexpr std::size_t body_bytes_max = 256u << 10;
  /// This value of begin_once::bytes_max, which is the default, limits only what is in memory.
  static constexpr std::uint64_t memory_bytes_max = 1u << 30;

  given_answer apply(const begin_once& command, const apply_context& context = {});
  /// Returns false if the attempt is not in progress.
  bool apply(const end_once& command);
  /// If it must read the disk, it leaves the real reply in `deferred`.
  [[nodiscard]] given_answer answer(const find_response& query) const;

  void drop_rows() const { archive.drop_rows(*sink); }
  [[nodiscard]] std::optional<std::uint64_t> disk_bytes() const;

  std::unique_ptr<state_cursor> begin_save(const form_part& schema);
  std::unique_ptr<state_restorer> begin_restore(const form_part& schema);

  large_map<std::string, given_answer> by_key{};
  large_map<std::uint64_t, std::string> by_place{};
  std::uint64_t bytes = 0;  ///< Sums the sizes of the bodies in `by_key`.

  // Version 2
  expiring_table<given_answer> by_id{};
  std::uint64_t sessions_begun = 0;
  std::int64_t version_1_expires_ms = 0;

  // Version 4
  response_archive archive{};
  std::int64_t log_time_ms = 0;  ///< It is that of the last begin_once since the archive was opened.

  // These are not persistent.
  rows::row_sink* sink = nullptr;
  mutable rows::deferred_reply deferred{};
};
BULWARK_OBJECT(stored_responses, BULWARK_FIELD(by_key), BULWARK_FIELD(by_place), BULWARK_FIELD(bytes),
               BULWARK_FIELD(by_id), BULWARK_FIELD(sessions_begun), BULWARK_FIELD(version_1_expires_ms),
               BULWARK_FIELD(archive), BULWARK_FIELD(log_time_ms))

[[nodiscard]] replicated_state table_state();
/// Returns a machine for the table that takes no part in negotiations.
[[nodiscard]] std::unique_ptr<state_machine> make_machine();
/// Lets such a machine use the rows of its replica.
[[nodiscard]] std::unique_ptr<state_machine> with_rows(std::unique_ptr<state_machine> machine);

}  // namespace bulwark::consensus::responses
