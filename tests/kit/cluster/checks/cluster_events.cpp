// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/testkit/cluster_events.hpp"

namespace bulwark::testkit {

namespace {

template <class Event>
std::vector<Event> events_of_type(const cluster_events& events) {
  std::vector<Event> selected;
  for (const auto& event : events)
    if (const auto* details = std::get_if<Event>(&event.details)) selected.push_back(*details);
  return selected;
}

template <class Event>
class matcher_of_one_kind final : public testing::MatcherInterface<const cluster_event&> {
 public:
  explicit matcher_of_one_kind(detail::matcher_of<Event> matcher) : matcher_{std::move(matcher)} {}

  bool MatchAndExplain(const cluster_event& event, testing::MatchResultListener*) const override {
    const auto* details = std::get_if<Event>(&event.details);
    return details && matcher_.Matches(*details);
  }

  void DescribeTo(std::ostream* out) const override { matcher_.DescribeTo(out); }

 private:
  const detail::matcher_of<Event> matcher_;
};

}  // namespace

std::ostream& operator<<(std::ostream& out, const cluster_event& event) {
  return out << std::visit([](const auto& details) { return to_string(details); }, event.details);
}

cluster_events::operator std::vector<supervision_event>() const {
  return events_of_type<supervision_event>(*this);
}

cluster_events::operator std::vector<witnessed_event>() const {
  return events_of_type<witnessed_event>(*this);
}

detail::matcher_of<cluster_event> detail::for_cluster(const event_matcher& matcher) {
  return testing::MakeMatcher(new matcher_of_one_kind<supervision_event>{matcher});
}

detail::matcher_of<cluster_event> detail::for_cluster(const witnessed_matcher& matcher) {
  return testing::MakeMatcher(new matcher_of_one_kind<witnessed_event>{matcher});
}

}  // namespace bulwark::testkit
