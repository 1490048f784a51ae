// SPDX-License-Identifier: BSD-3-Clause
#include "backup/key_export.hpp"

#include "backup/first_rows.hpp"
#include "backup/merged_backup.hpp"
#include "keyed/arbiter_messages.hpp"
#include "keyed/hosted_table.hpp"

namespace bulwark::consensus {

namespace {

/// Keeps only the records of keys.
class record_filter final : public rows::row_batch {
 public:
  explicit record_filter(rows::row_batch& output) : output_{output} {}

  void put(std::string_view name, std::string_view value) override {
    if (keys::is_key_row(name) && keys::row_name::decode(name, value).kind == keys::row_kind::record)
      output_.put(name, value);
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

/// Gives a state the schema with which it was stored.
void learn_schema_of(const keys::records& kept, packed& state) {
  const auto& defaults = kept.defaults.states;
  if (state.schema == 0 && !defaults.empty() && defaults.front().form == state.form)
    state.schema = defaults.front().schema;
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
  const auto visit_record = [&](const std::string& key, const keys::kept_key& stored) {
    const auto& prepared = stored.extension().prepared;
    auto state =
        !prepared.empty() && has_committed(prepared.front().attempt) ? prepared.front().state : stored.state;
    learn_schema_of(table->kept, state);
    if (!state.form.empty()) visit(key, state);
    return true;
  };
  keys::disk_reader{table->placement.disk.id, *view, floors, 0}.visit_keys(migration::all_shards, {},
                                                                           visit_record);
  return true;
}

}  // namespace bulwark::consensus
