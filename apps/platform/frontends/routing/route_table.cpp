// SPDX-License-Identifier: BSD-3-Clause
#include "route_table.hpp"

#include <algorithm>
#include <boost/algorithm/string/join.hpp>
#include <set>
#include <stdexcept>

namespace bulwark::fronts {

route_table::route_table(std::vector<http_route> routes) {
  for (auto& route : routes) {
    path_pattern pattern{route.path};
    const auto name = route.method + ' ' + route.path;
    for (const auto& earlier : entries_) {
      if (earlier.route.method != route.method || !earlier.pattern.ties_with(pattern)) continue;
      if (earlier.pattern.is_twin_of(pattern))
        throw std::invalid_argument{name + " is offered twice, the first time as " + earlier.route.path +
                                    "; remove one of the routes"};
      ambiguities_.append(ambiguities_.empty() ? "" : ", ")
          .append(name)
          .append(" loses to ")
          .append(earlier.route.path);
    }
    entries_.push_back({std::move(route), std::move(pattern)});
  }
  // A route for HEAD comes before the GET route that would serve it otherwise.
  std::ranges::stable_sort(entries_, {}, [](const entry& ranked) {
    return std::pair{ranked.pattern.rank(), ranked.route.method != "HEAD"};
  });
}

route_table::match route_table::find_first(std::string_view method, url_path path) const {
  const entry* found = nullptr;
  std::set<std::string> others;
  for (const auto& candidate : entries_) {
    if (!candidate.pattern.matches(path)) continue;
    const auto& offered = candidate.route.method;
    if (offered == method || (offered == "GET" && method == "HEAD")) {
      if (!candidate.pattern.has_rest()) others.clear();
      if (others.empty() || offered == "GET") found = &candidate;
      break;
    }
    if (candidate.pattern.has_rest()) continue;
    others.insert(offered);
    if (offered == "GET") others.insert("HEAD");
  }
  return {found, std::move(path), boost::join(others, ", ")};
}

/// A rest cannot tell an encoded slash from a plain one. So a path that has one is not found if the plain one
/// would lead elsewhere, such as to a route with a guard.
route_table::match route_table::find(std::string_view method, url_path path) const {
  auto result = find_first(method, std::move(path));
  if (!result.found || !result.found->pattern.has_rest()) return result;
  const auto has_slash = [](const path_segment& segment) { return segment.text.contains('/'); };
  if (std::ranges::none_of(result.path, has_slash)) return result;
  const auto& pattern = result.found->pattern;
  const auto plain = find_first(method, split_at_encoded_slashes(result.path, pattern.size() - 1));
  if (plain.found != result.found || pattern.values_in(plain.path) != pattern.values_in(result.path))
    return {};
  return result;
}

}  // namespace bulwark::fronts
