// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>

#include "bulwark/actors/json_value.hpp"
#include "bulwark/supervision/services.hpp"

namespace bulwark {

/// Answers the requests of `keys` about indexes and imports, and returns nothing for any other. Throws
/// json_mismatch.
[[nodiscard]] std::optional<later<json_value>> administer_key_data(const services& names,
                                                                   const json_value& body);

/// Yields the rows that describe the collections and files of a key.
later<json_value::list> describe_collections(const services& names, const std::string& service,
                                             const std::string& key);

}  // namespace bulwark
