// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/keyed_service.hpp"

namespace bulwark::consensus::keys {

/// Has what this program declares about the data of a keyed service.
struct declared_data {
  std::string service;  ///< This is the stable name.
  form_ptr schema;
  std::vector<index_definition> indexes;  ///< This includes the feed.
};

/// Finds a field in the state's schema. Throws std::invalid_argument.
[[nodiscard]] indexed_field resolve_field(const object_form& schema, const field_reference& field);

/// Throws std::invalid_argument with a text that names the index and the field.
[[nodiscard]] std::vector<index_definition> define_indexes(const keyed_kind& kind);

/// Records the service for this process. `kind` must have its stable name and its indexes.
void note_declared_data(const keyed_kind& kind);

struct service_table {
  std::shared_ptr<const declared_data> declared;
  caf::actor table;  ///< It answers for all partitions.
};

/// Also accepts the former names of a service. Throws std::invalid_argument if the program has no such
/// service.
[[nodiscard]] service_table find_service_table(const services& names, const std::string& service);

}  // namespace bulwark::consensus::keys
