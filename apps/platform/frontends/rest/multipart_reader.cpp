// SPDX-License-Identifier: BSD-3-Clause
#include "multipart_reader.hpp"

#include <algorithm>

#include "bulwark/actors/json_value.hpp"
#include "frontends/url_text.hpp"

namespace bulwark::rest {

namespace {

constexpr std::size_t part_header_bytes_max = 8192, boundary_bytes_max = 70, form_parts_max = 1000;

json_mismatch invalid_form(const std::string& problem) { return {"body", "the multipart form " + problem}; }

/// Takes the rest of a quoted value. Browsers write a quote as %22 and give a backslash no meaning, while
/// some libraries put a backslash before a quote.
std::string take_quoted(std::string_view& field) {
  std::string value{fronts::take_until(field, '"')};
  while (value.ends_with('\\') && !field.empty() && !fronts::trim_blanks(field).starts_with(';')) {
    value.back() = '"';
    value += fronts::take_until(field, '"');
  }
  fronts::take_until(field, ';');
  return value;
}

}  // namespace

std::optional<std::string> header_parameter(std::string_view field, std::string_view wanted) {
  fronts::take_until(field, ';');
  while (!field.empty()) {
    const auto name = fronts::ascii_lowercase(fronts::trim_blanks(fronts::take_until(field, '=')));
    field = fronts::trim_blanks(field);
    const bool is_quoted = field.starts_with('"');
    if (is_quoted) field.remove_prefix(1);
    auto value =
        is_quoted ? take_quoted(field) : std::string{fronts::trim_blanks(fronts::take_until(field, ';'))};
    if (name == wanted) return value;
  }
  return std::nullopt;
}

std::optional<multipart_reader> multipart_reader::for_content_type(std::string_view content_type) {
  if (fronts::ascii_lowercase(fronts::trim_blanks(content_type.substr(0, content_type.find(';')))) !=
      "multipart/form-data")
    return std::nullopt;
  const auto boundary = header_parameter(content_type, "boundary").value_or("");
  if (boundary.empty() || boundary.size() > boundary_bytes_max)
    throw json_mismatch{"Content-Type", "expected a boundary of 1 to 70 characters"};
  return multipart_reader{boundary};
}

std::string multipart_reader::take(std::string_view piece) {
  pending_ += piece;
  std::string output;
  for (bool goes_on = true; goes_on && phase_ != phase::ended;) {
    if (phase_ == phase::after_boundary) {
      goes_on = read_boundary_end();
    } else {
      goes_on = phase_ == phase::in_header ? read_header() : read_content(output);
    }
  }
  if (phase_ == phase::ended) pending_.clear();
  if (pending_.size() > part_header_bytes_max) throw invalid_form("has a header of more than 8192 bytes");
  return output;
}

bool multipart_reader::read_content(std::string& output) {
  const auto found = pending_.find(delimiter_);
  const bool is_complete = found != std::string::npos;
  // The end of the input may be the beginning of a delimiter.
  const auto size = is_complete ? found : pending_.size() - std::min(pending_.size(), delimiter_.size() - 1);
  if (phase_ == phase::in_file) output.append(pending_, 0, size);
  pending_.erase(0, is_complete ? size + delimiter_.size() : size);
  if (is_complete) phase_ = phase::after_boundary;
  return is_complete;
}

bool multipart_reader::read_boundary_end() {
  pending_.erase(0, pending_.find_first_not_of(" \t"));
  if (pending_.size() < 2) return false;
  if (!pending_.starts_with("--") && !pending_.starts_with("\r\n"))
    throw invalid_form("has its boundary inside a part");
  phase_ = pending_.starts_with("--") ? phase::ended : phase::in_header;
  return true;
}

bool multipart_reader::read_header() {
  constexpr std::string_view empty_line = "\r\n\r\n";
  const auto end = pending_.find(empty_line);
  if (end == std::string::npos) return false;
  if (++parts_ > form_parts_max) throw invalid_form("has more than 1000 parts");
  file_header found;
  std::string encoding = "binary";
  for (auto lines = std::string_view{pending_}.substr(0, end + 1); !lines.empty();) {
    auto line = fronts::take_until(lines, '\r');
    if (line.starts_with('\n')) line.remove_prefix(1);
    const auto name = fronts::ascii_lowercase(fronts::take_until(line, ':'));
    if (name == "content-disposition") found.name = header_parameter(line, "filename").value_or("");
    if (name == "content-type") found.content_type = fronts::trim_blanks(line);
    if (name == "content-transfer-encoding") encoding = fronts::ascii_lowercase(fronts::trim_blanks(line));
  }
  pending_.erase(0, end + empty_line.size());
  // A browser sends an input without a chosen file with an empty name.
  phase_ = found.name.empty() ? phase::skipping : phase::in_file;
  if (phase_ == phase::skipping) return true;
  if (file_) throw invalid_form("has several files; send each in a request of its own");
  if (encoding != "binary" && encoding != "8bit" && encoding != "7bit")
    throw invalid_form("has an encoded file; send its bytes as they are");
  found.name.erase(0, found.name.find_last_of("/\\") + 1);
  file_ = std::move(found);
  return true;
}

void multipart_reader::finish() const {
  if (phase_ != phase::ended) throw invalid_form("ends before its last boundary");
  if (!file_) throw invalid_form("has no file");
}

}  // namespace bulwark::rest
