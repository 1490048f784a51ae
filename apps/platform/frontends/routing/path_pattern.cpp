// SPDX-License-Identifier: BSD-3-Clause
#include "path_pattern.hpp"

#include <algorithm>
#include <cstdint>

#include "frontends/url_text.hpp"

namespace bulwark::fronts {

bool path_pattern::segment::matches(std::string_view text) const {
  if (is_literal) return text == prefix;
  return text.size() > prefix.size() + suffix.size() && text.starts_with(prefix) && text.ends_with(suffix);
}

bool path_pattern::segment::overlaps(const segment& other) const {
  if (is_literal) return other.matches(prefix);
  if (other.is_literal) return matches(other.prefix);
  return (prefix.starts_with(other.prefix) || other.prefix.starts_with(prefix)) &&
         (suffix.ends_with(other.suffix) || other.suffix.ends_with(suffix));
}

path_pattern::path_pattern(std::string_view pattern)
    : has_rest_{pattern.starts_with('/') && matches_any_rest(pattern)} {
  while (pattern.starts_with('/')) {
    pattern.remove_prefix(1);
    auto text = pattern.substr(0, pattern.find('/'));
    pattern.remove_prefix(text.size());
    segment parsed{std::string{text}, !text.contains('{')};
    parsed.prefix = percent_decode(take_until(text, '{'), false);
    auto name = take_until(text, '}');
    parsed.name = take_until(name, '.');
    parsed.suffix = percent_decode(text, false);
    segments_.push_back(std::move(parsed));
  }
}

bool path_pattern::matches(const url_path& path) const {
  if (path.empty() || (has_rest_ ? path.size() < size() : path.size() != size())) return false;
  const auto fixed = has_rest_ ? size() - 1 : size();
  for (std::size_t index = 0; index < fixed; ++index)
    if (!segments_[index].matches(path[index].text)) return false;
  return !has_rest_ || path[fixed].text.starts_with(segments_.back().prefix);
}

std::map<std::string, std::string> path_pattern::values_in(const url_path& path) const {
  std::map<std::string, std::string> values;
  for (std::size_t index = 0; index < size(); ++index) {
    const auto& own = segments_[index];
    const auto& text = path[index].text;
    if (!own.is_literal)
      values.emplace(own.name,
                     text.substr(own.prefix.size(), text.size() - own.prefix.size() - own.suffix.size()));
  }
  for (auto index = size(); index < path.size(); ++index)
    values.at(segments_.back().name).append("/").append(path[index].text);
  return values;
}

std::string path_pattern::spell(url_path path) const {
  for (std::size_t index = 0; index < size(); ++index)
    if (segments_[index].is_literal) path[index].spelling = segments_[index].spelling;
  return spelling_of(path);
}

std::array<std::size_t, 3> path_pattern::rank() const {
  std::size_t placeholders = 0, affix_bytes = 0;
  for (const auto& own : segments_) {
    if (own.is_literal) continue;
    ++placeholders;
    affix_bytes += own.prefix.size() + own.suffix.size();
  }
  return {has_rest_ ? SIZE_MAX - size() : 0, placeholders, SIZE_MAX - affix_bytes};
}

bool path_pattern::is_twin_of(const path_pattern& other) const {
  const auto is_alike = [](const segment& first, const segment& second) {
    return first.is_literal == second.is_literal && first.prefix == second.prefix &&
           first.suffix == second.suffix;
  };
  return has_rest_ == other.has_rest_ && std::ranges::equal(segments_, other.segments_, is_alike);
}

bool path_pattern::ties_with(const path_pattern& other) const {
  return rank() == other.rank() && std::ranges::equal(segments_, other.segments_, &segment::overlaps);
}

}  // namespace bulwark::fronts
