// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/actors/core/object_form.hpp"

/// Decides whether two versions of a type are compatible, and converts encoded values between them.
namespace bulwark {

/// Says that a value of another release cannot be used. The text names the type and the field.
struct schema_error : std::runtime_error {
  using std::runtime_error::runtime_error;
};

/// Returns an empty string if the two differ only by fields at the ends of structs. Otherwise it describes
/// the first conflict. Without labels, only the layouts are compared.
[[nodiscard]] std::string find_incompatibility(const form_part& other, const form_part& own);

/// Returns "type.field" for one of the parts of a struct.
[[nodiscard]] std::string field_label(const form_part& object, std::size_t index);

/// Returns the error message for an alternative of a variant that this program lacks.
[[nodiscard]] std::string unknown_alternative_problem(const form_part& variant, std::size_t index);

/// Cuts a complete value into its fields or elements.
[[nodiscard]] std::vector<std::string_view> split_value(const form_part& part, std::string_view bytes);

/// Returns whether `bytes` are the default value of a field. If that is not recorded, zeros count as such.
[[nodiscard]] bool is_default_value(const form_part& field, std::string_view bytes);

struct projected_value {
  std::string bytes{};
  std::string lost_field{};  ///< A dropped field that did not have its default value, if there was any.
  std::string problem{};     ///< If this is not empty, it says why the older program cannot read the bytes.
};

/// Drops the fields that `older` lacks. Returns nothing unless `newer` covers `older` and describes `bytes`
/// fully.
[[nodiscard]] std::optional<projected_value> drop_new_fields(const form_part& newer, std::string_view bytes,
                                                             const form_part& older);

/// Takes a value that an older program has `changed`, and gives it the unknown fields of the `original` back.
/// The result has the newer schema. Entries of maps are matched by key. Elements of lists have no identity,
/// so those with unknown values must be unchanged and in their places. Otherwise this throws schema_error.
/// @pre drop_new_fields() succeeds for the original
[[nodiscard]] std::string restore_new_fields(const form_part& newer, std::string_view original,
                                             const form_part& older, std::string_view changed);

}  // namespace bulwark
