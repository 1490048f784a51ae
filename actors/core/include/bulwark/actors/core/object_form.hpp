// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <deque>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace bulwark {

/// A form describes the byte layout of a value, so that different releases of a program can read and write
/// each other's data. Its text has this syntax:
///
///     1 2 4 8   a number of that many bytes
///     s d q     a length, followed by that many units of 1, 2 or 4 bytes
///     b         a length, followed by the bits of a vector<bool>
///     [F]       a length, followed by that many F
///     <FG>      a pair or tuple of an F and a G
///     {N:F}     an array of N times F
///     (FG)      an object with the fields F and G; a later release may append fields
///     ^N        the Nth enclosing object of a recursive type, where 0 is the innermost
///     x         an opaque value, whose size only its own type can determine
///
/// A length is a varint: each byte holds seven bits, the lowest first, and every byte but the last has its
/// high bit set.
struct form_part {
  char kind = 'x';
  std::uint64_t count = 0;              ///< The N of {N:F}.
  std::vector<const form_part*> parts;  ///< A part may point back to an enclosing object.
  std::string_view text;

  // The labels are empty unless the form was parsed from a schema.
  std::string_view field{};  ///< The name of the field that this part is.
  std::string_view type{};   ///< Such as "int32" or "list", or the name of a struct.
  std::optional<std::string_view> default_bytes{};
};

/// The type label of a struct that stands for a std::variant.
inline constexpr std::string_view variant_label = "std::variant";

/// Returns whether `part` may be an optional or a variant that an earlier release has stored as the opaque
/// value `older`.
[[nodiscard]] bool replaces_opaque(const form_part& part, const form_part& older);

/// The first character of a schema: a form with a label for each of its parts. See docs/protocol.md.
inline constexpr char schema_mark = '#';

/// Holds the parsed form of a value. It is immutable and therefore thread-safe.
class object_form {
 public:
  /// Returns null if the text is neither a form nor a schema.
  [[nodiscard]] static std::shared_ptr<const object_form> parse(std::string_view text);

  object_form(const object_form&) = delete;
  object_form& operator=(const object_form&) = delete;

  [[nodiscard]] const form_part& root() const { return *root_; }
  [[nodiscard]] const std::string& text() const { return text_; }
  /// Returns the form with its labels, or an empty string if it has none.
  [[nodiscard]] const std::string& schema() const { return schema_; }
  /// Returns the encoded labels alone.
  [[nodiscard]] std::string_view labels() const { return labels_; }
  /// Returns a hash of the schema, or 0 if there is none.
  [[nodiscard]] std::uint64_t fingerprint() const { return fingerprint_; }

 private:
  class reader;
  explicit object_form(std::string_view text) : text_{text} {}

  bool read_labels(std::string_view schema, std::size_t label_bytes);

  const std::string text_;
  std::string schema_;
  std::string_view labels_;
  std::uint64_t fingerprint_ = 0;
  std::deque<form_part> parts_;  ///< The parts point to each other, so their addresses must be stable.
  const form_part* root_ = nullptr;
};

using form_ptr = std::shared_ptr<const object_form>;

/// Returns whether `newer` equals `older`, apart from fields appended to objects. A program that knows
/// `newer` can then read and write both.
[[nodiscard]] bool covers(const form_part& newer, const form_part& older);

/// Returns up to `forms_max` forms that a program may have written before fields were appended to its
/// objects. The forms that lack the fewest fields come first. Every object keeps its first field.
[[nodiscard]] std::vector<form_ptr> shorter_forms(const form_part& form, std::size_t forms_max = 64);

/// Describes the extent of a value that was skipped because the reader has no type for it.
struct passed_over {
  bool is_whole = false;  ///< This is false if the bytes are truncated or do not match the form.
  bool is_blank = true;   ///< The value contains only zeros and empty containers.
  std::size_t bytes = 0;
};
[[nodiscard]] passed_over pass_over(const form_part& form, std::string_view bytes);

}  // namespace bulwark
