# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(partitions_test LABELS fast TIMEOUT 3000
  SLOW_CASES *partition_kills* *partition_faults*
  DEPENDS bulwark::test_cluster bulwark::placement
  SOURCES partition_faults_test.cpp partitions_test.cpp
  PCH <caf/all.hpp>)
bulwark_use_jemalloc(partitions_test)  # Simulated clusters spend much of their time in the allocator.
# The tests watch the messages to a node's replicas, to inject a fault after each step.
target_include_directories(partitions_test PRIVATE "${PROJECT_SOURCE_DIR}/consensus/durable")

bulwark_test(keys_on_disk_test LABELS fast TIMEOUT 3000
  SLOW_CASES *disk_faults* *split_faults*
  DEPENDS bulwark::test_cluster bulwark::placement
  SOURCES jobs_on_disk_test.cpp keys_on_disk_test.cpp splits_test.cpp
  PCH <caf/all.hpp>)
bulwark_use_jemalloc(keys_on_disk_test)
target_include_directories(keys_on_disk_test PRIVATE "${PROJECT_SOURCE_DIR}/consensus/durable")
