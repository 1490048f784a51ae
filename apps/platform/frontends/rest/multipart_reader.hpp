// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <optional>
#include <string>
#include <string_view>

namespace bulwark::rest {

/// Finds a parameter in a value such as `text/plain; charset=utf-8`. `wanted` is in lower case.
[[nodiscard]] std::optional<std::string> header_parameter(std::string_view field, std::string_view wanted);

/// Extracts the one file of a multipart/form-data body (RFC 7578) while that arrives, and skips the other
/// fields. It holds back at most 8 KiB. Its functions throw json_mismatch.
class multipart_reader {
 public:
  struct file_header {
    std::string name;  ///< This has no directories.
    std::string content_type;
  };

  /// Returns nothing for a body of another type.
  [[nodiscard]] static std::optional<multipart_reader> for_content_type(std::string_view content_type);

  /// Returns the bytes of the file that have become known.
  [[nodiscard]] std::string take(std::string_view piece);
  /// Checks that the body was complete and had a file.
  void finish() const;

  /// This is set before take() returns the first byte.
  [[nodiscard]] const std::optional<file_header>& file() const { return file_; }

 private:
  enum class phase : unsigned char { skipping, in_file, after_boundary, in_header, ended };

  explicit multipart_reader(const std::string& boundary) : delimiter_{"\r\n--" + boundary} {}

  // These return false if they need more input.
  bool read_content(std::string& output);
  bool read_boundary_end();
  bool read_header();

  std::string delimiter_;
  std::string pending_ = "\r\n";  ///< The first delimiter needs no line break before it.
  std::size_t parts_ = 0;
  phase phase_ = phase::skipping;
  std::optional<file_header> file_;
};

}  // namespace bulwark::rest
