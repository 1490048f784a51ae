// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "bulwark/actors/core/object_form.hpp"

namespace bulwark {

/// Writes a schema while a type is visited depth first. See form_part for the kinds.
class schema_builder {
 public:
  /// Starts a part. Its own parts follow, and then end(). `count` is the size of an array.
  void begin(char kind, std::string_view type, std::size_t count = 0);
  void end();
  /// Adds a reference to an enclosing struct, for a type that contains itself.
  void add_recursion(std::size_t levels_up);
  /// Adds a whole schema as the next part.
  void add(const object_form& schema);

  /// Names the fields of the current struct. `name_of` returns an empty name after the last field.
  void name_fields(std::string_view (*name_of)(std::size_t index));
  /// Does the same with the arguments of BULWARK_OBJECT.
  void name_fields(std::string_view macro_arguments);
  /// Names one more field of the current struct. The name must outlive the builder.
  void name_next_field(std::string_view name) { open_.back().names.push_back(name); }
  /// Gives fields their original names back. `renames` looks like "new=old, other=older".
  void undo_renames(std::string_view renames);

  /// Returns whether the current part contains something that only CAF can encode.
  [[nodiscard]] bool is_opaque() const;
  /// Records the default value of the current part, unless that is large.
  void set_default(std::string bytes);

  [[nodiscard]] form_ptr finish() const;

 private:
  struct label {
    std::string field{};
    std::string type{};
    std::optional<std::string> default_bytes{};
    std::string encoded{};  ///< Replaces the rest for a schema that was added whole.
  };
  struct open_part {
    std::size_t label = 0;
    std::size_t offset = 0;  ///< Where the part starts in the form.
    std::vector<std::size_t> children{};
    std::vector<std::string_view> names{};
  };

  std::string form_;
  std::vector<label> labels_;
  std::vector<open_part> open_;
};

}  // namespace bulwark
