# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(consensus_scenario_test LABELS fast
  DEPENDS bulwark_simulated_group
  SOURCES scenario.cpp scenario_test.cpp)
bulwark_test_paths(consensus_scenario_test BULWARK_SCENARIO_DIR "${CMAKE_CURRENT_SOURCE_DIR}")
