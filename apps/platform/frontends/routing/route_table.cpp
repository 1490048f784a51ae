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

/// A rest cannot tell an encoded slash from a plain one, so both must lead to the same route and its guard.
route_table::match route_table::find(std::string_view method, url_path path) const {
  while (true) {
    auto result = find_first(method, std::move(path));
    if (!result.found || !result.found->pattern.has_rest()) return result;
    path = split_at_encoded_slashes(result.path, result.found->pattern.size() - 1);
    if (spelling_of(path) == spelling_of(result.path)) return result;
  }
}

}  // namespace bulwark::fronts
