# SPDX-License-Identifier: BSD-3-Clause
add_library(bulwark_simulated_membership STATIC
  membership_faults.cpp
  membership_scenarios.cpp
  membership_world.cpp
  simulated_group.cpp
  simulated_node.cpp
  simulated_vantage.cpp)
target_include_directories(bulwark_simulated_membership PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(bulwark_simulated_membership PUBLIC bulwark::supervision_core)
target_compile_options(bulwark_simulated_membership PRIVATE ${BULWARK_CORE_OPTIMIZATION})

bulwark_program(membership_soak DEPENDS bulwark_simulated_membership SOURCES membership_soak.cpp)
bulwark_test(membership_simulation_test LABELS fast
  DEPENDS bulwark_simulated_membership
  SOURCES membership_simulation_test.cpp)
