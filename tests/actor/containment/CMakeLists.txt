# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(containment_test LABELS fast SLOW_CASES *each_native_fault*
  DEPENDS bulwark::testkit
  SOURCES call_policy_test.cpp crash_report_test.cpp isolated_child_test.cpp
  PCH <caf/all.hpp>)
target_include_directories(containment_test PRIVATE "${PROJECT_SOURCE_DIR}/supervision")

if(BULWARK_BUILD_APPS)
  bulwark_test(contained_parts_test TIMEOUT 300
    DEPENDS bulwark::test_cluster
    SOURCES contained_parts_test.cpp
    PCH <caf/all.hpp>)
endif()
