// SPDX-License-Identifier: BSD-3-Clause
#include "backup/key_export.hpp"

#include <set>
#include "backup/first_rows.hpp"
#include "backup/merged_backup.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/table/first_schema.hpp"
#include "keyed/arbiter_messages.hpp"
#include "keyed/hosted_table.hpp"

namespace bulwark::consensus {

namespace {

/// Keeps only the records of keys, and the notes of their default versions.
class record_filter final : public rows::row_batch {
 public:
  explicit record_filter(rows::row_batch& output) : output_{output} {}

  void put(std::string_view name, std::string_view value) override {
    if (!keys::is_key_row(name)) return;
    const auto kind = keys::row_name::decode(name, value).kind;
    if (kind == keys::row_kind::record || kind == keys::row_kind::reset) output_.put(name, value);
  }
  void erase(std::string_view /*name*/) override {}

 private:
  rows::row_batch& output_;
};

const keys::hosted_table* find_exported_table(const partitions::loaded_group& root,
                                              const std::string& service) {
  const auto found = root.tables().find(keys::state_name(service));
  return found == root.tables().end() ? nullptr : keys::table_in(*found->second);
}

/// Returns the keys that store only the version of their default. The table limits their size.
std::set<std::string> keys_at_defaults(const keys::hosted_table& table, const rows::row_view& view) {
  std::set<std::string> found;
  for (std::uint32_t shard = 0; shard < keys::shard_count; ++shard) {
    const auto prefix = keys::shard_names{table.placement.disk.id, shard}.of(keys::row_kind::reset);
    for (const auto row = view.scan(rows::names_with(prefix)); row->next();)
      found.emplace(row->name().substr(prefix.size()));
  }
  return found;
}

}  // namespace

bool export_keys(const backup_reader& read, const rows::row_location& scratch, const std::string& service,
                 const std::function<void(const std::string& key, const packed& state)>& visit) {
  merged_backup merged;
  {
    partitions::first_rows database{scratch};
    record_filter records{database};
    merged = merge_backup(read, records, true);
    database.finish();
  }
  const auto* const table = find_exported_table(*merged.root, service);
  if (!table) return false;
  for (const auto& [fingerprint, schema] : table->kept.schemas.by_fingerprint) learn_schema(schema);

  const auto view = rows::row_directory{scratch}.open()->pin();
  keys::timer_floors floors;
  const auto* const arbiters = find_exported_table(*merged.root, arbitration::arbiter_service);
  const auto has_committed = [&](const keys::attempt_id& attempt) {
    if (!arbiters) return false;
    const auto stored =
        keys::disk_reader{arbiters->placement.disk.id, *view, floors, 0}.record(attempt.name).state;
    if (stored.form.empty()) return false;
    const auto decided = unpack<arbitration::decision>(stored, unknown_fields::ignore);
    return decided.is_committed && decided.is_by(attempt);
  };
  // Once the default has changed, a key at an earlier one has a state that an import must know.
  const auto& defaults = table->kept.defaults.states;
  const bool has_earlier_defaults = defaults.size() > 1;
  const keys::first_schema first{defaults};
  const auto visit_record = [&](const std::string& key, const keys::kept_key& stored) {
    const auto& prepared = stored.extension().prepared;
    const bool is_changed = !prepared.empty() && has_committed(prepared.front().attempt);
    auto state = is_changed ? prepared.front().state : stored.state;
    const auto version = is_changed ? prepared.front().default_version : stored.default_version;
    if (state.form.empty() && version != 0 && has_earlier_defaults) state = defaults.at(version - 1);
    state.schema = first.schema_of(state);
    if (!state.form.empty()) visit(key, state);
  };
  const keys::disk_reader reader{table->placement.disk.id, *view, floors, 0};
  auto noted = has_earlier_defaults ? keys_at_defaults(*table, *view) : std::set<std::string>{};
  reader.visit_keys(migration::all_shards, {}, [&](const std::string& key, const keys::kept_key& stored) {
    for (; !noted.empty() && *noted.begin() <= key; noted.erase(noted.begin()))
      if (*noted.begin() != key) visit_record(*noted.begin(), reader.record(*noted.begin()));
    visit_record(key, stored);
    return true;
  });
  for (const auto& key : noted) visit_record(key, reader.record(key));
  return true;
}

}  // namespace bulwark::consensus
