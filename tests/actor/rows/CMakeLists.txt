# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(row_replica_test LABELS fast TIMEOUT 600
  DEPENDS bulwark::durable bulwark::rocks_engine bulwark::testkit
  SOURCES ../../unit/storage/simulated_disk.cpp ../consensus/replica_group.cpp row_group_test.cpp row_repair_test.cpp row_threads_test.cpp
  PCH <caf/all.hpp>)
target_include_directories(row_replica_test PRIVATE ../consensus ../../unit/rows ../../unit/storage
  "${PROJECT_SOURCE_DIR}/consensus" "${PROJECT_SOURCE_DIR}/consensus/durable")
