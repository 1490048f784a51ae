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

/// Says how the bytes of a value are laid out, so that a program can read what another version of it wrote,
/// and write what that one reads. As text:
///
///     1 2 4 8   a number of so many bytes
///     s d q     a length, and then as many units of 1, 2 or 4 bytes
///     b         a length, and then the bits of a vector<bool>
///     [F]       a length, and then as many F
///     <FG>      an F and a G, as a pair has them
///     {N:F}     N times F, as an array has them
///     (FG)      an object with the fields F and G; a later version may have more of them behind these
///     ^N        the Nth object around this one, counted from 0 for the innermost: a type that contains
///     itself x         something whose end only its own type finds
///
/// A length is written as seven bits in each byte, the lowest first; all but the last byte have their eighth
/// set.
struct form_part {
  char kind = 'x';
  std::uint64_t count = 0;              ///< of {N:F}
  std::vector<const form_part*> parts;  ///< may lead back to an object around it
  std::string_view text;

  // The labels are empty unless the form was parsed from a schema.
  std::string_view field{};  ///< The name of the field that this part is.
  std::string_view type{};   ///< Such as "int32" or "list", or the name of a struct.
  std::optional<std::string_view> default_bytes{};
};

/// The first character of a schema: a form with a label for each of its parts. See docs/protocol.md.
inline constexpr char schema_mark = '#';

/// The form of a value, read from its text. Immutable, and so for any thread.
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
  std::deque<form_part> parts_;  ///< they point to each other
  const form_part* root_ = nullptr;
};

using form_ptr = std::shared_ptr<const object_form>;

/// True if `newer` is `older` with nothing or more fields behind those that each object has: then whoever
/// knows `newer` reads and writes both.
[[nodiscard]] bool covers(const form_part& newer, const form_part& older);

/// What a program may have written before fields were added to the ends of its objects: the forms that lack a
/// few of them, those that lack fewest first. An object keeps its first field. At most `forms_max`.
[[nodiscard]] std::vector<form_ptr> shorter_forms(const form_part& of, std::size_t forms_max = 64);

/// How far something reaches that the reader has no type for.
struct passed_over {
  bool is_whole = false;  ///< false: the bytes end before, or hold no such thing
  bool is_blank = true;   ///< nothing but zeros and empty things
  std::size_t bytes = 0;
};
[[nodiscard]] passed_over pass_over(const form_part& what, std::string_view bytes);

}  // namespace bulwark
