# SPDX-License-Identifier: BSD-3-Clause
add_library(bulwark_long_group STATIC long_group.cpp)
target_include_directories(bulwark_long_group PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(bulwark_long_group PUBLIC bulwark_simulated_group)

bulwark_test(long_days_test LABELS fast
  DEPENDS bulwark_long_group bulwark::supervision_core
  SOURCES long_consensus_test.cpp long_membership_test.cpp long_routing_test.cpp long_supervision_test.cpp)
# The worlds of the unit tests do here as well.
target_include_directories(long_days_test PRIVATE "${PROJECT_SOURCE_DIR}/tests/unit/actors"
  "${PROJECT_SOURCE_DIR}/tests/unit/supervision")

if(BULWARK_BUILD_APPS)
  bulwark_test(long_services_test LABELS fast DEPENDS bulwark::actors bulwark::kv_core SOURCES long_services_test.cpp)
  # What a link counts is nobody else's business.
  target_include_directories(long_services_test PRIVATE "${PROJECT_SOURCE_DIR}/tests/unit/kv"
    "${PROJECT_SOURCE_DIR}/actors")
endif()
