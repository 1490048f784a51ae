// SPDX-License-Identifier: BSD-3-Clause
#include "backup/key_export.hpp"

#include <set>
#include "backup/first_rows.hpp"
#include "backup/merged_backup.hpp"
#include "core/data/data_rows.hpp"
#include "core/rows/reserved_rows.hpp"
#include "core/table/first_schema.hpp"
#include "jobs/hosted_jobs.hpp"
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

/// `unwritten` are the writes of a transaction that has committed.
void visit_saved_elements(const keys::table_reader& reader, const std::string& key,
                          const keys::collection& header, const std::vector<keys::element_write>& unwritten,
                          const saved_key::element_visitor& visit) {
  std::map<std::int64_t, keys::element_write> changes;
  for (const auto& change : unwritten)
    if (change.generation == header.generation) changes[change.position] = change;
  const auto visit_changes_up_to = [&](std::int64_t position) {
    for (; !changes.empty() && changes.begin()->first <= position; changes.erase(changes.begin()))
      if (const auto& change = changes.begin()->second; !change.value.form.empty())
        visit({.position = change.position, .value = change.value});
  };
  const auto name_at = [&](std::int64_t position) {
    return keys::element_name{key, header.generation, position}.encode();
  };
  reader.visit_elements({name_at(header.first), name_at(header.last) + '\0'}, rows::direction::ascending,
                        [&](std::string_view name, std::string_view value) {
                          const auto position = keys::element_name::decode(name).value().position;
                          const bool is_changed = changes.contains(position);
                          visit_changes_up_to(position);
                          if (!is_changed) visit(keys::decode_element(position, value));
                          return true;
                        });
  visit_changes_up_to(header.last);
}

}  // namespace

struct saved_keys::tables {
  [[nodiscard]] keys::disk_reader reader_of(const keys::hosted_table& table) const {
    return {table.placement.disk.id, *view, floors, 0};
  }

  [[nodiscard]] bool has_committed(const keys::attempt_id& attempt) const {
    const auto* const arbiters = find_exported_table(*root, arbitration::arbiter_service);
    if (!arbiters) return false;
    const auto stored = reader_of(*arbiters).record(attempt.name).state;
    if (stored.form.empty()) return false;
    const auto decided = unpack<arbitration::decision>(stored, unknown_fields::ignore);
    return decided.is_committed && decided.is_by(attempt);
  }

  [[nodiscard]] saved_key settle(const keys::hosted_table& table, const std::string& key,
                                 const keys::kept_key& stored) const {
    const auto& prepared = stored.extension().prepared;
    auto outcome = !prepared.empty() && has_committed(prepared.front().attempt)
                       ? prepared.front()
                       : keys::prepared_change{.state = stored.state,
                                               .alarms = stored.alarms,
                                               .default_version = stored.default_version,
                                               .collections = stored.extension().collections};
    // Once the default has changed, a key at an earlier one has a state that an import must know.
    const auto& defaults = table.kept.defaults.states;
    if (outcome.state.form.empty() && outcome.default_version != 0 && defaults.size() > 1)
      outcome.state = defaults.at(outcome.default_version - 1);
    outcome.state.schema = keys::first_schema{defaults}.schema_of(outcome.state);
    return {key, std::move(outcome.state), std::move(outcome.alarms), std::move(outcome.collections),
            [this, &table, key, writes = std::move(outcome.writes)](const auto& header, const auto& visit) {
              visit_saved_elements(reader_of(table), key, header, writes, visit);
            }};
  }

  std::unique_ptr<partitions::loaded_group> root;
  std::shared_ptr<const rows::row_view> view;
  mutable keys::timer_floors floors;
};

saved_keys::saved_keys(const backup_reader& read, const rows::row_location& scratch, content wanted)
    : tables_{std::make_unique<tables>()} {
  {
    partitions::first_rows database{scratch};
    record_filter records{database};
    rows::row_batch& all = database;
    tables_->root = merge_backup(read, wanted == content::states ? records : all, true).root;
    database.finish();
  }
  tables_->view = rows::row_directory{scratch}.open()->pin();
}

saved_keys::~saved_keys() = default;

std::vector<std::string> saved_keys::services() const {
  std::vector<std::string> names;
  for (const auto& [name, machine] : tables_->root->tables())
    if (keys::table_in(*machine)) names.push_back(name.substr(keys::state_name({}).size()));
  return names;
}

std::map<std::string, std::uint64_t> saved_keys::job_counts() const {
  std::map<std::string, std::uint64_t> counts;
  for (const auto& [name, machine] : tables_->root->tables())
    if (const auto* const table = jobs::jobs_in(*machine)) counts[name] = table->kept.jobs.size();
  return counts;
}

const std::vector<std::string>& saved_keys::other_states() const { return tables_->root->other_states(); }

bool saved_keys::visit(const std::string& service, const std::string& prefix,
                       const std::function<void(const saved_key&)>& visit_key) const {
  const auto* const table = find_exported_table(*tables_->root, service);
  if (!table) return false;
  for (const auto& [fingerprint, schema] : table->kept.schemas.by_fingerprint) learn_schema(schema);
  const auto reader = tables_->reader_of(*table);
  const auto visit_record = [&](const std::string& key, const keys::kept_key& stored) {
    if (!key.starts_with(prefix)) return;
    const auto found = tables_->settle(*table, key, stored);
    if (!found.state.form.empty() || !found.alarms.empty() || !found.collections.empty()) visit_key(found);
  };
  auto noted = table->kept.defaults.states.size() > 1 ? keys_at_defaults(*table, *tables_->view)
                                                      : std::set<std::string>{};
  reader.visit_keys(migration::all_shards, prefix, [&](const std::string& key, const keys::kept_key& stored) {
    for (; !noted.empty() && *noted.begin() <= key; noted.erase(noted.begin()))
      if (*noted.begin() != key) visit_record(*noted.begin(), reader.record(*noted.begin()));
    visit_record(key, stored);
    return key.starts_with(prefix);
  });
  for (const auto& key : noted) visit_record(key, reader.record(key));
  return true;
}

bool export_keys(const backup_reader& read, const rows::row_location& scratch, const std::string& service,
                 const std::function<void(const std::string& key, const packed& state)>& visit) {
  return saved_keys{read, scratch, saved_keys::content::states}.visit(service, {}, [&](const saved_key& key) {
    if (!key.state.form.empty()) visit(key.name, key.state);
  });
}

}  // namespace bulwark::consensus
