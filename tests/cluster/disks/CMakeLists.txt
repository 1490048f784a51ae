# SPDX-License-Identifier: BSD-3-Clause
# Clusters whose nodes lose their data: nothing acknowledged may be forgotten, and nothing empty served in its place.
bulwark_test(lost_disks_test LABELS cluster TIMEOUT 120
  DEPENDS bulwark::cluster bulwark::load bulwark::testkit nlohmann_json::nlohmann_json
  SOURCES
    ../faulty_network.cpp
    ../support.cpp
    lost_disks_test.cpp)
target_include_directories(lost_disks_test PRIVATE "${PROJECT_SOURCE_DIR}/tests/cluster")
bulwark_test_paths(lost_disks_test BULWARK_PROGRAM "$<TARGET_FILE:bulwark>")
add_dependencies(lost_disks_test bulwark)
