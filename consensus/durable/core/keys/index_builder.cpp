// SPDX-License-Identifier: BSD-3-Clause
#include "index_builder.hpp"

#include <algorithm>
#include <bit>

#include "core/data/catalog_rules.hpp"

namespace bulwark::consensus::keys {

migration::shard_mask index_builder::served() const {
  migration::shard_mask shards = 0;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard)
    if (shards_.serves(shard)) shards |= migration::mask_of(shard);
  return shards;
}

index_builder::updates index_builder::advance() {
  if (!pass_) return begin_pass();
  if (pass_->question != 0 || pass_->batch.use_count() > 1) return {};
  if (pass_->batch->unfinished > 0 || (pass_->shards & ~served()) != 0) {
    give_up_pass();
  } else if (pass_->after) {
    pass_->question = ++last_question_;
    context_.effects.find_stale_keys(pass_->question, {.after = *pass_->after, .shards = pass_->shards});
  } else {
    finish_pass();
  }
  return {};
}

index_builder::updates index_builder::begin_pass() {
  if (unbuilt_ == 0 || context_.now() < next_pass_at_ || context_.moment.is_disk_short) return {};
  if (context_.now() >= retry_postponed_at_) postponed_ = 0;
  auto shards = unbuilt_ & served() & ~finished_.shards & ~postponed_;
  if (shards == 0) return {};
  if (has_many_keys_) shards = migration::mask_of(static_cast<std::uint32_t>(std::countr_zero(shards)));
  pass_ = pass{shards, context_.now()};

  // The search may miss these keys, or see them before a change that was checked against an older catalog.
  std::vector<std::string> keys;
  for (std::uint32_t shard = 0; shard < shard_count; ++shard) {
    if (!migration::contains(shards, shard)) continue;
    for (const auto* activation : shards_.keys_in(shard))
      if (activation->record.is_loaded() &&
          (!activation->record.is_saved() || key_locks::is_locked(*activation)))
        keys.push_back(activation->key());
  }
  std::ranges::sort(keys);
  return update(std::move(keys));
}

index_builder::updates index_builder::update(std::vector<std::string> keys) {
  pass_->batch->unfinished = keys.size();
  if (keys.empty()) return advance();
  return {std::move(keys), pass_->batch};
}

index_builder::updates index_builder::on_searched(std::uint64_t question,
                                                  std::optional<key_data::checked_rows> found) {
  if (!pass_ || pass_->question != question) return {};
  pass_->question = 0;
  if (!found || found->catalog_version != context_.table.catalog_version) {
    give_up_pass();
    return {};
  }
  if (!found->ends.empty() && !std::has_single_bit(pass_->shards)) {
    has_many_keys_ = true;
    pass_.reset();
    return begin_pass();
  }
  pass_->after = found->ends.empty() ? std::nullopt : std::optional{found->ends.front().row};
  std::vector<std::string> keys;
  for (auto& finding : found->findings) keys.push_back(std::move(finding.key));
  return update(std::move(keys));
}

void index_builder::finish_pass() {
  constexpr duration postponement_min = std::chrono::seconds{5};
  constexpr int pause_per_work = 10;
  finished_.shards |= pass_->shards;
  for (auto& [place, problem] : pass_->batch->problems) {
    postponed_ |= migration::mask_of(place.second);
    finished_.problems.push_back(std::move(problem));
  }
  if (!pass_->batch->problems.empty())
    retry_postponed_at_ = std::max(retry_postponed_at_, context_.now() + postponement_min) +
                          pause_per_work * (context_.now() - pass_->began);
  pass_.reset();
}

void index_builder::give_up_pass() {
  pass_.reset();
  next_pass_at_ = context_.now() + holder_renewal;
}

void index_builder::fill(exchange& command) {
  auto& extension = command.extension;
  extension.knows_version_9 = context_.table.is_version_9;
  extension.known_catalog = context_.table.catalog_version;
  if (finished_.shards != 0) {
    unbuilt_ &= ~finished_.shards;
    extension.progress = std::exchange(finished_, {finished_.version});
  }
  const auto& own = context_.settings.indexes;
  const auto is_known = [this](const index_definition& index) { return context_.indexer.find(index.id); };
  if (own.empty() || (context_.now() < next_declaration_at_ && std::ranges::all_of(own, is_known))) return;
  next_declaration_at_ = context_.now() + std::chrono::milliseconds{declaration_period_ms};
  extension.declared = own;
}

void index_builder::settle(const view& reply) {
  unbuilt_ = reply.extension.unbuilt_shards;
  if (finished_.version == reply.extension.catalog_version) return;
  finished_ = {reply.extension.catalog_version};
  pass_.reset();
  postponed_ = 0;
}

}  // namespace bulwark::consensus::keys
