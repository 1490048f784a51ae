// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <map>

#include "url_path.hpp"

namespace bulwark::fronts {

/// The path of a route. A segment has at most one placeholder `{name}`, which matches at least one byte. The
/// pattern may end in `{name...}`, which matches any rest.
class path_pattern {
 public:
  explicit path_pattern(std::string_view pattern);

  [[nodiscard]] bool matches(const url_path& path) const;

  // These two need a path that matches.

  [[nodiscard]] std::map<std::string, std::string> values_in(const url_path& path) const;
  /// Spells the literal segments as the pattern does, and the others in their normal form.
  [[nodiscard]] std::string spell(url_path path) const;

  [[nodiscard]] bool has_rest() const { return has_rest_; }
  [[nodiscard]] std::size_t size() const { return segments_.size(); }

  /// Of two patterns that match a path, the one with the lower rank wins.
  [[nodiscard]] std::array<std::size_t, 3> rank() const;
  /// Returns whether the patterns differ only in the names of their placeholders.
  [[nodiscard]] bool is_twin_of(const path_pattern& other) const;
  /// Returns whether the patterns have the same rank, and a path matches both.
  [[nodiscard]] bool ties_with(const path_pattern& other) const;

 private:
  struct segment {
    [[nodiscard]] bool matches(std::string_view text) const;
    [[nodiscard]] bool overlaps(const segment& other) const;

    std::string spelling;
    bool is_literal = true;
    std::string prefix{}, name{}, suffix{};  ///< These are decoded. A literal has only a prefix.
  };

  std::vector<segment> segments_;
  bool has_rest_;
};

}  // namespace bulwark::fronts
