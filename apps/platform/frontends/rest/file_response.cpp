// SPDX-License-Identifier: BSD-3-Clause
#include "file_response.hpp"

#include <charconv>

#include "frontends/url_text.hpp"

namespace bulwark::rest {

namespace {

using fronts::take_until;
using fronts::trim_blanks;

bool lists_tag(std::string_view tags, std::string_view wanted, bool accepts_weak) {
  while (!tags.empty()) {
    auto tag = trim_blanks(take_until(tags, ','));
    if (accepts_weak && tag.starts_with("W/")) tag.remove_prefix(2);
    if (tag == "*" || tag == wanted) return true;
  }
  return false;
}

/// A number that is too large is beyond the end of any file.
std::optional<std::size_t> byte_position(std::string_view digits) {
  std::size_t position = SIZE_MAX;
  const auto* const end = digits.data() + digits.size();
  if (digits.empty() || std::from_chars(digits.data(), end, position).ptr != end) return std::nullopt;
  return position;
}

struct byte_range {
  std::size_t first, last;
};

/// Returns nothing unless the field is a single valid range. It may begin beyond the file, which is not
/// empty.
std::optional<byte_range> parse_range(std::string_view field, std::size_t size) {
  if (fronts::ascii_lowercase(take_until(field, '=')) != "bytes" || !field.contains('-')) return std::nullopt;
  const auto first_text = trim_blanks(take_until(field, '-'));
  const auto first = byte_position(first_text), last = byte_position(field);
  if (first_text.empty() && last) return byte_range{size - std::min(*last, size), size - 1};
  if (first && field.empty()) return byte_range{*first, size - 1};
  if (first && last && *first <= *last) return byte_range{*first, std::min(*last, size - 1)};
  return std::nullopt;
}

}  // namespace

double weight_of_coding(std::string_view accepted, std::string_view coding) {
  double weight_of_others = 0;
  while (!accepted.empty()) {
    auto choice = take_until(accepted, ',');
    const auto name = fronts::ascii_lowercase(trim_blanks(take_until(choice, ';')));
    take_until(choice, '=');
    const std::string digits{trim_blanks(choice)};
    double weight = 1;
    std::from_chars(digits.data(), digits.data() + digits.size(), weight);
    if (name == coding) return weight;
    if (name == "*") weight_of_others = weight;
  }
  return weight_of_others;
}

http_answer select_from_file(http_answer file, std::size_t size, const http_headers& request) {
  const std::string tag{file.headers.value_of("ETag")};
  if (const auto expected = request.value_of("If-Match");
      !expected.empty() && !lists_tag(expected, tag, false))
    return http_routes::refusal(412, "the file has another ETag", "If-Match");
  if (lists_tag(request.value_of("If-None-Match"), tag, true))
    return {.status = 304, .headers = file.headers};
  if (const auto known = request.value_of("If-Range"); size == 0 || (!known.empty() && known != tag))
    return file;
  const auto range = parse_range(request.value_of("Range"), size);
  if (!range) return file;
  if (range->first >= size) {
    auto refused = http_routes::refusal(416, "the range begins after the end of the file", "Range");
    refused.headers = {{"Content-Range", "bytes */" + std::to_string(size)}};
    return refused;
  }
  file.status = 206;
  file.shared_offset = range->first;
  file.shared_bytes = range->last - range->first + 1;
  file.headers.emplace_back("Content-Range", "bytes " + std::to_string(range->first) + '-' +
                                                 std::to_string(range->last) + '/' + std::to_string(size));
  return file;
}

}  // namespace bulwark::rest
