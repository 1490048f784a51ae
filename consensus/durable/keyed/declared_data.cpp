// SPDX-License-Identifier: BSD-3-Clause
#include "declared_data.hpp"

#include <algorithm>
#include <mutex>

#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "core/data/query_plan.hpp"
#include "lease/lease_holder.hpp"

namespace bulwark::consensus::keys {

namespace {

struct declared_services {
  std::mutex mutex;
  std::map<std::string, std::shared_ptr<const declared_data>> by_name;
};

index_definition define_declared(const index_declaration& declared, const object_form& schema,
                                 bool has_fixed_defaults) try {
  std::vector<indexed_field> fields;
  fields.reserve(declared.fields.size());
  for (const auto& field : declared.fields) fields.push_back(resolve_field(schema, field));
  return define_index(std::move(fields), declared.is_unique, has_fixed_defaults);
} catch (const std::invalid_argument& problem) {
  std::string names;
  for (const auto& field : declared.fields) names.append(names.empty() ? "" : ", ").append(field.name);
  throw std::invalid_argument{"the index on " + (names.empty() ? "nothing" : names) +
                              " is invalid: " + problem.what()};
}

}  // namespace

indexed_field resolve_field(const object_form& schema, const field_reference& field) try {
  if (field.state != 0 && field.state != schema.fingerprint())
    throw std::invalid_argument{"it belongs to another type than the service's state " +
                                std::string{schema.root().type}};
  auto located = locate_field(schema.root(), field.stored_name);
  located.name = field.name;
  return located;
} catch (const std::invalid_argument& problem) {
  throw std::invalid_argument{"the field " + field.name + " cannot be used: " + problem.what()};
}

std::vector<index_definition> define_indexes(const keyed_kind& kind) {
  const auto& options = kind.options;
  if (options.indexes.size() > service_indexes_max)
    throw std::invalid_argument{"it has " + std::to_string(options.indexes.size()) +
                                " indexes; expected at most 16"};
  std::vector<index_definition> indexes;
  for (const auto& declared : options.indexes) {
    const auto state = kind.default_state();
    const auto schema = schema_of(state);
    if (!schema) throw std::invalid_argument{"it has indexes, but no state"};
    auto index =
        define_declared(declared, *schema, !options.accepts_new_default && kind.default_state() == state);
    if (std::ranges::contains(indexes, index.id, &index_definition::id))
      throw std::invalid_argument{"it has the index on " + field_list(index) + " twice"};
    indexes.push_back(std::move(index));
  }
  if (options.change_retention > duration::zero())
    indexes.push_back(define_feed(whole_ms(options.change_retention)));
  return indexes;
}

void note_declared_data(const keyed_kind& kind) {
  auto& all = process_local<declared_services>();
  const std::lock_guard guard{all.mutex};
  all.by_name[kind.name] = std::make_shared<const declared_data>(
      declared_data{kind.name, schema_of(kind.default_state()), kind.indexes});
}

service_table find_service_table(const services& names, const std::string& service) {
  const auto stable_name = bulwark::detail::address_of_key(names.keyed(service)["any key"]).service;
  auto& all = process_local<declared_services>();
  std::unique_lock guard{all.mutex};
  const auto found = all.by_name.find(stable_name);
  if (found == all.by_name.end())
    throw std::invalid_argument{"the keyed service " + service + " has not started"};
  auto declared = found->second;
  guard.unlock();
  return {std::move(declared), names.own_state(state_name(stable_name))};
}

}  // namespace bulwark::consensus::keys
