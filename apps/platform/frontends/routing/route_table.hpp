// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/parts/http_routes.hpp"
#include "path_pattern.hpp"

namespace bulwark::fronts {

/// Chooses the route of a request, by one rule for all kinds of route. It is immutable.
class route_table {
 public:
  struct entry {
    http_route route;
    path_pattern pattern;
  };

  struct match {
    const entry* found = nullptr;
    url_path path{};  ///< This is the path that `found` matches.
    /// Lists the methods of the routes that lack only the right method. `found` is null or has a rest then.
    std::string other_methods{};
  };

  /// Throws std::invalid_argument if two routes match the same requests.
  explicit route_table(std::vector<http_route> routes);

  [[nodiscard]] match find(std::string_view method, url_path path) const;
  [[nodiscard]] const std::vector<entry>& entries() const { return entries_; }
  /// Names the pairs of routes between which only their order decides, or returns an empty string.
  [[nodiscard]] const std::string& ambiguities() const { return ambiguities_; }

 private:
  [[nodiscard]] match find_first(std::string_view method, url_path path) const;

  std::vector<entry> entries_;  ///< They are sorted by rank.
  std::string ambiguities_;
};

}  // namespace bulwark::fronts
