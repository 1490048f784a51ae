// SPDX-License-Identifier: BSD-3-Clause
#include "url_path.hpp"

#include <boost/algorithm/string/replace.hpp>

#include "frontends/url_text.hpp"

namespace bulwark::fronts {

namespace {

std::optional<path_segment> parse_segment(std::string_view raw) {
  path_segment segment;
  while (true) {
    const auto plain = raw.substr(0, raw.find('%'));
    segment.text += plain;
    segment.spelling += plain;
    raw.remove_prefix(plain.size());
    if (raw.empty()) return segment;
    const auto byte = escaped_byte(raw);
    if (!byte) return std::nullopt;
    segment.text += *byte;
    segment.spelling += percent_encode({&*byte, 1}, is_unreserved);
    raw.remove_prefix(3);
  }
}

}  // namespace

std::optional<url_path> parse_path(std::string_view target) {
  url_path path;
  for (auto rest = target.substr(0, target.find('?')); rest.starts_with('/');) {
    rest.remove_prefix(1);
    const auto raw = rest.substr(0, rest.find('/'));
    rest.remove_prefix(raw.size());
    auto segment = parse_segment(raw);
    if (!segment) return std::nullopt;
    if (segment->text == ".." && !path.empty()) path.pop_back();
    if (segment->text != "." && segment->text != "..") {
      path.push_back(std::move(*segment));
    } else if (rest.empty()) {
      path.emplace_back();
    }
  }
  return path;
}

std::string spelling_of(const url_path& path) {
  std::string text;
  for (const auto& segment : path) text.append("/").append(segment.spelling);
  return text;
}

url_path split_at_encoded_slashes(const url_path& path, std::size_t first) {
  auto split = path;
  for (auto index = first; index < split.size(); ++index)
    boost::replace_all(split[index].spelling, "%2F", "/");
  return parse_path(spelling_of(split)).value();
}

}  // namespace bulwark::fronts
