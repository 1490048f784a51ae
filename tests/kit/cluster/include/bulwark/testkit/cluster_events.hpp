// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <concepts>
#include <ostream>
#include <variant>
#include <vector>

#include "bulwark/testkit/cluster_matchers.hpp"
#include "bulwark/testkit/matchers.hpp"

namespace bulwark::testkit {

/// An event of a supervisor, whose path starts with its node ("n2/app/pricer"), or an event about nodes and
/// names.
struct cluster_event {
  std::variant<supervision_event, witnessed_event> details;
};

std::ostream& operator<<(std::ostream& out, const cluster_event& event);

/// The events of all nodes in one order. Each matcher picks the kind of event that it understands.
struct cluster_events : std::vector<cluster_event> {
  operator std::vector<supervision_event>() const;
  operator std::vector<witnessed_event>() const;
};

namespace detail {

[[nodiscard]] matcher_of<cluster_event> for_cluster(const event_matcher& matcher);
[[nodiscard]] matcher_of<cluster_event> for_cluster(const witnessed_matcher& matcher);

template <class... Matchers>
concept mixed_matchers = (std::same_as<Matchers, event_matcher> || ...) &&
                         (std::same_as<Matchers, witnessed_matcher> || ...);

}  // namespace detail

// These overloads accept both kinds together: `InOrder(NodeDown(2), Ready("n2/app/pricer"))`.
// NOLINTBEGIN(readability-identifier-naming): matchers are named as in GoogleMock
template <class Event, class... More>
requires detail::mixed_matchers<detail::matcher_of<Event>, More...> expected_events<cluster_event> InOrder(
    const testing::Matcher<const Event&>& first, const More&... more) {
  return InOrder(detail::for_cluster(first), detail::for_cluster(more)...);
}

template <class Event, class... More>
requires detail::mixed_matchers<detail::matcher_of<Event>, More...> expected_events<cluster_event> InAnyOrder(
    const testing::Matcher<const Event&>& first, const More&... more) {
  return InAnyOrder(detail::for_cluster(first), detail::for_cluster(more)...);
}
// NOLINTEND(readability-identifier-naming)

}  // namespace bulwark::testkit
