// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/ask.hpp"
#include "bulwark/consensus/finalized_feature.hpp"
#include "data_protocol.hpp"
#include "declared_data.hpp"

/// These functions serve all readers of indexes, collections, files and feeds.
namespace bulwark::consensus::keys {

inline constexpr duration table_read_timeout = std::chrono::seconds{10};

/// Repeats the query until a table answers, but not beyond the deadline of the caller.
template <class Query>
later<typename Query::answer> read_table(const caf::actor& table, const Query& query) {
  return ask(table, table_read_timeout, query)
      .reads_only()
      .retry({.tries = 100})
      .within(table_read_timeout)
      .reads_only();
}

/// Calls `read` when the result starts. A std::invalid_argument becomes a refusal. `feature` is for the error
/// before the upgrade is finalized.
template <class Read>
auto with_service(const services& names, const std::string& service, const char* feature, const Read& read) {
  using result = std::invoke_result_t<const Read&, const service_table&>;
  const auto attempt = [=]() -> result {
    try {
      return read(find_service_table(names, service));
    } catch (const std::invalid_argument& problem) {
      return caf::make_error(caf::sec::invalid_argument, std::string{problem.what()});
    }
  };
  return require_finalized(feature).then(attempt);
}

/// Waits before another look at a key that a transaction has prepared. At the deadline, the error says so.
later<done> wait_for_transaction(std::uint32_t earlier_waits);
/// Waits before another look at an index or a feed that is incomplete. That is normal for a moment after a
/// start. After two seconds, it fails with a text about the subject.
later<done> wait_for_build(const std::string& subject, migration::shard_mask unbuilt,
                           std::uint32_t earlier_waits);

/// Reads elements once the transaction that has prepared their key, if any, has ended.
later<key_data::element_page> read_settled_elements(const caf::actor& table, key_data::read_elements query);

/// Throws std::invalid_argument unless the limit is 1 to 1000.
void require_page_size(std::uint32_t limit);

/// A cursor is in the Base64 alphabet for URLs. The second function throws std::invalid_argument.
[[nodiscard]] std::string encode_cursor(const std::string& bytes);
[[nodiscard]] std::string decode_cursor(const std::string& cursor);

/// A key need not be valid UTF-8, so the cursor of a scan is percent-encoded to survive JSON.
[[nodiscard]] std::string cursor_after(const std::string& key);
[[nodiscard]] std::string key_in_cursor(std::string_view cursor);

}  // namespace bulwark::consensus::keys
