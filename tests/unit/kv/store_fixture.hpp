// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <gmock/gmock.h>

#include <string>

#include "scripts.hpp"
#include "store_rig.hpp"

namespace bulwark::kv {

using testing::HasSubstr;
using testing::Not;
using testing::StartsWith;

inline constexpr const char* ok_reply = "+OK\r\n";
inline constexpr const char* null_reply = "$-1\r\n";

/// Each test also shows that both replicas end in the same state.
struct store_fixture : testing::Test {
  void TearDown() override { EXPECT_TRUE(store.are_equal()); }

  [[nodiscard]] machine_totals totals() { return store.leader().totals(); }

  store_rig store;
  store_client ask{store};
};

}  // namespace bulwark::kv
