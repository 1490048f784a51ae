# SPDX-License-Identifier: BSD-3-Clause
# Five nodes, each in a network namespace of its own: faults of the network and of hosts as the kernel has them.
add_library(bulwark_island_history STATIC fault_report.cpp island_event.cpp island_history.cpp)
target_compile_features(bulwark_island_history PUBLIC cxx_std_23)
target_include_directories(bulwark_island_history PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(bulwark_island_history PUBLIC bulwark::supervision_core)

bulwark_test(island_history_test LABELS fast
  DEPENDS bulwark_island_history
  SOURCES fault_report_test.cpp island_history_test.cpp)

bulwark_program(island_node
  DEPENDS bulwark::consensus bulwark::cluster bulwark_island_history
  SOURCES island_node.cpp
  PCH <caf/all.hpp>)
target_include_directories(island_node PRIVATE "${PROJECT_SOURCE_DIR}/tests/cluster")

bulwark_test(islands_test LABELS cluster TIMEOUT 90 SLOTS 2
  DEPENDS bulwark::checked_load bulwark::cluster bulwark_island_history
  SOURCES island_network.cpp islands.cpp islands_test.cpp)
bulwark_test_paths(islands_test ISLAND_NODE "$<TARGET_FILE:island_node>")
add_dependencies(islands_test island_node)
