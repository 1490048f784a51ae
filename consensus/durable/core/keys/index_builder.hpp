// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "host_shards.hpp"

namespace bulwark::consensus::keys {

/// Declares the program's indexes, and makes the records of the host's shards match the table's catalog.
///
/// Every save has the entries of the newest catalog that the host knows. So the builder only has to find the
/// records from before, and to have each saved again. That passes through the key's own queue.
///
/// Invariant: A shard is reported only after a search of all its records, and after an update of every key
///            that was unsaved or in a transaction when the search began.
class index_builder {
 public:
  /// Each of these keys needs an index_update with the batch.
  struct updates {
    std::vector<std::string> keys;
    std::shared_ptr<index_batch> batch;
  };

  index_builder(const host_context& context, host_shards& shards) : context_{context}, shards_{shards} {}

  /// Takes the next step, if the last one has ended.
  [[nodiscard]] updates advance();
  /// Takes the result of host_effects::find_stale_keys().
  [[nodiscard]] updates on_searched(std::uint64_t question, std::optional<key_data::checked_rows> found);

  [[nodiscard]] bool needs_exchange() const { return finished_.shards != 0; }
  void fill(exchange& command);
  void settle(const view& reply);

 private:
  struct pass {
    migration::shard_mask shards = 0;
    instant began{};
    std::optional<std::string> after = "";  ///< This is empty once the last page has been read.
    std::uint64_t question = 0;
    std::shared_ptr<index_batch> batch = std::make_shared<index_batch>();
  };

  [[nodiscard]] migration::shard_mask served() const;
  [[nodiscard]] updates begin_pass();
  [[nodiscard]] updates update(std::vector<std::string> keys);
  void finish_pass();
  void give_up_pass();

  const host_context& context_;
  host_shards& shards_;
  std::optional<pass> pass_;
  index_progress finished_;
  migration::shard_mask unbuilt_ = 0;
  migration::shard_mask postponed_ = 0;  ///< These have keys that cannot be indexed.
  instant retry_postponed_at_{}, next_pass_at_{}, next_declaration_at_{};
  bool has_many_keys_ = false;  ///< Each shard then has a pass of its own.
  std::uint64_t last_question_ = 0;
};

}  // namespace bulwark::consensus::keys
