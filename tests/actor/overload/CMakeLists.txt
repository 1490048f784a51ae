# SPDX-License-Identifier: BSD-3-Clause
# These tests push many messages through a cluster, which takes too long under the sanitizers.
bulwark_test(overload_test TIMEOUT 900
  DEPENDS bulwark::test_cluster bulwark::placement
  SOURCES bursts_test.cpp shedding_test.cpp sick_nodes_test.cpp
  PCH <caf/all.hpp>)
# The tests read which node leads each partition.
target_include_directories(overload_test PRIVATE "${PROJECT_SOURCE_DIR}/consensus/durable")
