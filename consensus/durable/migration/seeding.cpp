// SPDX-License-Identifier: BSD-3-Clause
#include "migration/seeding.hpp"

#include "bulwark/consensus/messages.hpp"
#include "core/rows/reserved_rows.hpp"
#include "log/random_not_zero.hpp"
#include "migration/first_snapshot.hpp"
#include "migration/job_handover.hpp"
#include "partitions/repetition.hpp"
#include "partitions/splits/split_commands.hpp"
#include "replica/disk_machine.hpp"
#include "storage/keys/row_names.hpp"
#include "storage/row_clone.hpp"

namespace bulwark::consensus::splits {

namespace {

using partitions::context_ptr, partitions::temporary_error;

constexpr duration seeding_timeout = std::chrono::seconds{60};
/// The parent commits its rows as soon as it has stored the seed.
constexpr retry_options commit_polls{
    .tries = 20, .delays = {.initial = std::chrono::milliseconds{2}, .max = std::chrono::milliseconds{20}}};

caf::error seeding_failure(const std::string& cause) {
  return caf::make_error(caf::sec::runtime_error, cause);
}

/// Returns the cause of a failure, which must not end the parent's replica.
bytes try_clone(const rows::row_database& source, const seed& planted, const rows::row_location& target) try {
  // The index entries of all shards are in one range. Those of the others differ from clone to clone, but
  // nothing shows them.
  const auto shared = keys::entries_prefixes_of(planted.prefixes);
  auto prefixes = planted.prefixes;
  prefixes.insert(shared.begin(), shared.end());
  rows::clone_rows(source, prefixes, target, [&](rows::row_batch& batch) {
    for (const auto& prefix : shared) rows::drop_tags(batch, prefix, ~planted.shards);
  });
  return {};
} catch (const log_failure& failure) {
  return failure.what();
} catch (const rows::damaged_row& damage) {
  return damage.what();
}

later<done> clone_parent(const context_ptr& context, std::uint32_t parent,
                         const std::shared_ptr<const seed>& planted, const rows::replica_place& place) {
  const auto& storage = *context->options.storage;
  const auto port = storage.port_of_group(context->directory->name_of(parent));
  const auto stored = port ? port->stored() : rows::stored_view{};
  const auto disk = port ? port->disk_actor() : caf::actor{};
  if (stored.at < planted->rows_at || !disk) return temporary_error("the parent has not stored its rows yet");
  disk_read work{[source = stored.database, planted, target = storage.location_of(place)] {
    return try_clone(*source, *planted, target);
  }};
  return ask<disk_read_result>(disk, seeding_timeout, std::move(work))
      .then([](const disk_read_result& result) -> later<done> {
        if (result.data.empty()) return done{};
        return seeding_failure(result.data);
      });
}

using snapshot_ptr = std::shared_ptr<first_snapshot>;

later<done> read_jobs(const caf::actor& root, const std::string& table, const snapshot_ptr& snapshot) {
  const auto query = std::make_shared<job_query>(job_query{table});
  const auto take_page = [query, snapshot](const submit_result& result) -> later<bool> {
    auto page = outcome{result.outcome} == outcome::done ? decode_jobs(result.reply) : std::nullopt;
    if (!page) return seeding_failure("the root does not have the sealed jobs");
    snapshot->jobs_of(query->table).merge(page->content.jobs);
    query->from = page->to.key;
    return page->is_last;
  };
  return partitions::repeat_until_done([=] {
    return ask<submit_result>(root, seeding_timeout,
                              submit{static_cast<std::uint8_t>(request_kind::stale_read), encode(*query),
                                     static_cast<std::uint64_t>(age_limit_max.count())})
        .reads_only()
        .then(take_page);
  });
}

later<snapshot_ptr> build_snapshot(const context_ptr& context, const seed& planted) try {
  const auto snapshot = std::make_shared<first_snapshot>(planted);
  const auto root = context->directory->find_local(partitions::root_index, {});
  std::vector<later<done>> reads;
  reads.reserve(planted.job_counts.size());
  for (const auto& [table, count] : planted.job_counts)
    reads.push_back(read_jobs(root, table, snapshot).reads_only());
  return when_all(std::move(reads))
      .reads_only()
      .then([snapshot](const std::vector<done>&) -> later<snapshot_ptr> {
        if (snapshot->is_complete()) return snapshot;
        return seeding_failure("the root has begun to drop the sealed jobs");
      });
} catch (const log_failure& failure) {
  return seeding_failure(failure.what());
}

later<done> store_snapshot(const caf::actor& log, group_id group, const snapshot_ptr& snapshot) {
  const auto writer = random_not_zero();
  constexpr auto at = rows::first_rows_slot;
  const auto write_piece = [=, size = std::make_shared<std::uint64_t>()] {
    log_write_snapshot write{group, at, true, *size, {}, writer};
    const bool is_last = !snapshot->next(write.piece);
    *size += write.piece.size();
    return ask<log_snapshot_written>(log, seeding_timeout, std::move(write))
        .then([=](const log_snapshot_written& written) -> later<bool> {
          if (written.size != *size) return seeding_failure("the disk is full");
          return is_last;
        });
  };
  const auto publish = [=] {
    return ask<log_snapshot_saved>(log, seeding_timeout, log_finish_snapshot{group, at, true, writer})
        .then([](const log_snapshot_saved& result) -> later<done> {
          if (result.saved) return done{};
          return seeding_failure("the first snapshot cannot be saved");
        });
  };
  return ask<log_recovered>(log, seeding_timeout, log_recover{group, writer})
      .then([=](const log_recovered& found) -> later<done> {
        if (found.state.snapshot >= at) return done{};
        return partitions::repeat_until_done(write_piece).then(publish);
      });
}

}  // namespace

later<done> seed_replica(const context_ptr& context, std::uint32_t child, group_id log_group) {
  const auto parent = context->directory->shards().parent_of(child);
  const auto seeds = context->directory->splits_of(parent).seeds;
  if (!seeds.contains(child)) return temporary_error("the parent has not given the shards away yet");
  const auto& planted = seeds.at(child);
  // The rows come first, because they may be ahead of the snapshot but never behind it.
  const auto clone = [=]() -> later<done> {
    if (planted->prefixes.empty()) return done{};
    return clone_parent(context, parent, planted, context->place_of(child, log_group));
  };
  return later<done>{done{}}
      .reads_only()
      .then(clone)
      .reads_only()
      .retry(commit_polls)
      .then([=] { return build_snapshot(context, *planted); })
      .then([=](const snapshot_ptr& snapshot) { return store_snapshot(context->log, log_group, snapshot); });
}

}  // namespace bulwark::consensus::splits
