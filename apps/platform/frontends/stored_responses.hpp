// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <cstddef>
#include <cstdint>
#include <string>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/consensus/core/expiring_table.hpp"
#include "bulwark/consensus/replicated_machine.hpp"
#include "bulwark/parts/http_routes.hpp"
#include "sealed_responses.hpp"

namespace bulwark::fronts {

enum class key_verdict : std::uint8_t {
  none,       ///< The attempt and the status say what to do.
  run_again,  ///< An earlier attempt has no answer, and its session makes another one safe.
  other_route,
  no_room,
};

/// Records a request with an idempotency key, and its response. The status is 0 until there is a response.
struct given_answer {
  std::uint64_t attempt = 0;  ///< The node that executes the request picks this random ID.
  std::uint32_t status = 0;
  std::string body{};
  std::uint64_t place = 0;  ///< Orders the entries by arrival.

  // Version 2
  std::uint64_t route = 0;
  std::int64_t expires_ms = 0;
  key_verdict verdict = key_verdict::none;
  std::uint64_t table_bytes = 0;  ///< This field is set only in a reply.
  // Version 3
  std::vector<std::pair<std::string, std::string>> headers{};

  [[nodiscard]] std::size_t size() const noexcept {
    auto bytes = body.size();
    for (const auto& [name, value] : headers) bytes += 64 + name.size() + value.size();
    return bytes;
  }
};

/// Claims a key for an attempt. The reply is the key's entry, which names another attempt if that came first.
struct begin_once {
  using answer = given_answer;
  static constexpr bool is_new_work = true;
  std::string key{};
  std::uint64_t attempt = 0;

  // Version 2. These fields are dropped until all members know them.
  std::string id{};  ///< Unlike `key`, it is the same for all routes of a receiver.
  std::uint64_t route = 0;
  bool uses_session = false;
  std::int64_t retention_ms = 0;
  std::uint64_t bytes_max = 0;
  std::int64_t now_ms = 0;
};

/// Stores the response of an attempt. Status 0 means that nothing was executed, and releases the key.
struct end_once {
  using answer = bool;
  std::string key{};
  given_answer with{};
  std::string id{};  ///< Version 2
};

BULWARK_FIELDS(consensus::expiring_table<given_answer>)

/// This replicated state ensures that a request is executed at most once. Version 1 evicts the oldest keys
/// when it exceeds its limits. Version 2 keeps keys until they expire.
struct stored_responses {
  using commands = consensus::message_list<begin_once, end_once>;
  using queries = consensus::message_list<>;
  static constexpr const char* state_name = "bulwark.http";
  static constexpr std::string_view baseline_forms = "(((s8)(84s8)(s(84s8))1)()([<s(84s8)>][<8s>]8))";
  static constexpr std::size_t count_max = 65'536;
  static constexpr std::size_t bytes_max = 64u << 20;
  static constexpr std::size_t body_bytes_max = 256u << 10;

  given_answer apply(const begin_once& command, const consensus::apply_context& context = {});
  /// Returns false if the attempt is not in progress.
  bool apply(const end_once& command);

  std::unique_ptr<consensus::state_cursor> begin_save(const form_part& schema);
  std::unique_ptr<consensus::state_restorer> begin_restore(const form_part& schema);

  consensus::large_map<std::string, given_answer> by_key{};
  consensus::large_map<std::uint64_t, std::string> by_place{};
  std::uint64_t bytes = 0;  ///< Sums the sizes of the bodies in `by_key`.

  // Version 2
  consensus::expiring_table<given_answer> by_id{};
  std::uint64_t sessions_begun = 0;
  std::int64_t version_1_expires_ms = 0;
};
BULWARK_FIELDS(stored_responses)

/// Starts `work` unless `state` knows the key. In that case, the stored response is returned.
[[nodiscard]] later<http_answer> answer_once(const caf::actor& state, begin_once request,
                                             const later<http_answer>& work, const response_seal& seal);

}  // namespace bulwark::fronts

BULWARK_MESSAGES_UNREGISTERED(bulwark::fronts, 180, given_answer, begin_once, end_once)
