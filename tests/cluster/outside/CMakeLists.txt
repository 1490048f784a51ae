# SPDX-License-Identifier: BSD-3-Clause
# Nodes in a failing environment: unresponsive name servers, expiring certificates and full disks.
bulwark_test(outside_test LABELS cluster TIMEOUT 90
  DEPENDS bulwark::cluster bulwark::load bulwark::testkit nlohmann_json::nlohmann_json
  SOURCES
    ../faulty_network.cpp
    ../support.cpp
    certificate_renewal_test.cpp
    full_start_test.cpp
    names_test.cpp
    small_world.cpp)
target_include_directories(outside_test PRIVATE
  "${PROJECT_SOURCE_DIR}/tests/cluster" "${PROJECT_SOURCE_DIR}/apps/platform")
target_link_libraries(outside_test PRIVATE bulwark::certificates)
bulwark_test_paths(outside_test BULWARK_PROGRAM "$<TARGET_FILE:bulwark>")
add_dependencies(outside_test bulwark)
