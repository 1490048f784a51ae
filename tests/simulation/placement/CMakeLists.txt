# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(placement_test TIMEOUT 600
  DEPENDS bulwark_simulated_group bulwark_placement
  SOURCES checked_group.cpp control_machine_test.cpp move_watch_test.cpp placement_rules_test.cpp placement_simulation_test.cpp placement_world.cpp
    planner_test.cpp)
