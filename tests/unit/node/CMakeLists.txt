# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(group_machine_test LABELS fast
  DEPENDS bulwark::cluster bulwark::consensus bulwark::kv_core bulwark::node
  SOURCES end_cause_test.cpp event_ring_test.cpp flood_filter_test.cpp group_machine_test.cpp
          instance_to_ask_test.cpp options_test.cpp)
target_include_directories(group_machine_test PRIVATE
  "${PROJECT_SOURCE_DIR}/apps/platform" "${PROJECT_SOURCE_DIR}/apps/bulwark")
