// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "change_feed.hpp"

/// Each prepare() copies what a query needs besides the rows. It throws state_unavailable for a shard that
/// has moved. Each merge_replies() combines the replies of tables with different shards.
namespace bulwark::consensus::keys {

[[nodiscard]] table_query<key_data::found_entries> prepare(const records& kept,
                                                           const key_data::find_entries& query);
[[nodiscard]] table_query<key_data::element_page> prepare(const records& kept,
                                                          const key_data::read_elements& query);
[[nodiscard]] table_query<key_data::checked_rows> prepare(const records& kept,
                                                          const key_data::check_rows& query);

template <class Query>
concept data_query = requires(const records& kept, const Query& query) {
  prepare(kept, query);
};

/// In the result, `built` refers to the whole service, and an index is removed only if it is so everywhere.
[[nodiscard]] key_data::index_report merge_reports(const std::vector<key_data::index_report>& replies);

[[nodiscard]] inline key_data::index_report merge_replies(
    const key_data::read_indexes& /*query*/, const std::vector<key_data::index_report>& replies) {
  return merge_reports(replies);
}
[[nodiscard]] inline key_data::index_report merge_replies(
    const key_data::declare_indexes& /*command*/, const std::vector<key_data::index_report>& replies) {
  return merge_reports(replies);
}
[[nodiscard]] key_data::found_entries merge_replies(const key_data::find_entries& query,
                                                    const std::vector<key_data::found_entries>& replies);
[[nodiscard]] key_data::element_page merge_replies(const key_data::read_elements& query,
                                                   const std::vector<key_data::element_page>& replies);
[[nodiscard]] key_data::checked_rows merge_replies(const key_data::check_rows& query,
                                                   const std::vector<key_data::checked_rows>& replies);
[[nodiscard]] key_data::feed_page merge_replies(const key_data::read_feed& query,
                                                const std::vector<key_data::feed_page>& replies);

}  // namespace bulwark::consensus::keys
