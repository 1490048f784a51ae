// SPDX-License-Identifier: BSD-3-Clause
// Goal: a message to a service on another node may have fields at its end that the receiver does not know, or
// lack some. Method: CAF reads one version of a type from what it wrote of the other.
#include <gtest/gtest.h>

#include <caf/all.hpp>
#include <optional>
#include <string>
#include <vector>

#include "bulwark/actors/compat.hpp"

namespace bulwark::test {

namespace before {
struct job {
  std::string id;
  std::uint32_t attempt = 0;
};
BULWARK_OBJECT(job, BULWARK_FIELD(id), BULWARK_FIELD(attempt))
struct batch {
  std::vector<job> jobs;
};
BULWARK_OBJECT(batch, BULWARK_FIELD(jobs))
}  // namespace before

namespace after {
struct job {
  std::string id;
  std::uint32_t attempt = 0;
  std::string place = "anywhere";
};
BULWARK_OBJECT(job, BULWARK_FIELD(id), BULWARK_FIELD(attempt), BULWARK_FIELD(place))
struct batch {
  std::vector<job> jobs;
};
BULWARK_OBJECT(batch, BULWARK_FIELD(jobs))
}  // namespace after

namespace {

/// Serializes `value` and reads it back as a `Read`. Returns nullopt if that fails.
template <class Read, class Written>
std::optional<Read> read_from(Written value) {
  std::string bytes;
  EXPECT_TRUE(bulwark::detail::append_by_caf(nullptr, bytes, value));
  std::string_view rest = bytes;
  Read read;
  return bulwark::detail::take_by_caf(nullptr, rest, read) ? std::optional{read} : std::nullopt;
}

TEST(message_fields, may_be_more_or_fewer_at_the_end) {
  const auto newer = read_from<after::job>(before::job{"a", 3});
  ASSERT_TRUE(newer);
  EXPECT_EQ(newer->attempt, 3U);
  EXPECT_EQ(newer->place, "anywhere");
  const auto older = read_from<before::job>(after::job{"b", 4, "here"});
  ASSERT_TRUE(older);
  EXPECT_EQ(older->id, "b");
  EXPECT_EQ(older->attempt, 4U);
}

TEST(message_fields, within_a_list_are_refused_where_they_are_missing) {
  EXPECT_FALSE(read_from<after::batch>(before::batch{{{"a", 1}, {"b", 2}}}));
}

}  // namespace
}  // namespace bulwark::test
