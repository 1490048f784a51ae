// SPDX-License-Identifier: BSD-3-Clause
#include "operation_table.hpp"

#include <utility>

#include "bulwark/actors/core/invariant.hpp"

namespace bulwark::node {

void operation_table::add(std::vector<admin_operation> rows) {
  for (auto& row : rows) {
    for (const auto via : {transport::socket, transport::admin_port, transport::dashboard})
      BULWARK_INVARIANT(!row.is_offered_on(via) || !find(row.name, via));
    // The admin port reaches the control actor only through the control socket.
    BULWARK_INVARIANT(!row.is_offered_on(transport::admin_port) || row.is_offered_on(transport::socket) ||
                      std::holds_alternative<direct_handler>(row.handler));
    rows_.push_back(std::move(row));
  }
}

const admin_operation* operation_table::find(std::string_view name, transport via) const {
  for (const auto& row : rows_)
    if (row.name == name && row.is_offered_on(via)) return &row;
  return nullptr;
}

std::string operation_table::list_names(transport via) const {
  std::string names;
  for (const auto& row : rows_)
    if (row.is_offered_on(via)) names.append(names.empty() ? "" : ", ").append(row.name);
  if (const auto last_comma = names.rfind(','); last_comma != std::string::npos)
    names.replace(last_comma, 1, " or");
  return names;
}

}  // namespace bulwark::node
