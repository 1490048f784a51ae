# SPDX-License-Identifier: BSD-3-Clause
add_subdirectory(membership)

add_library(bulwark_simulated_group STATIC
  agreement_checker.cpp
  ballot_checker.cpp
  bottleneck.cpp
  chaos.cpp
  cluster_clients.cpp
  cluster_counts.cpp
  cluster_faults.cpp
  cluster_pulses.cpp
  describe.cpp
  history_checker.cpp
  linearizability_checker.cpp
  member.cpp
  record_disk.cpp
  session_clients.cpp
  simulated_cluster.cpp
  staleness_checker.cpp
  statistics.cpp)
target_include_directories(bulwark_simulated_group PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(bulwark_simulated_group PUBLIC bulwark::consensus_core)

bulwark_program(consensus_soak DEPENDS bulwark_simulated_group SOURCES shrink.cpp soak.cpp)
bulwark_test(consensus_simulation_test TIMEOUT 300
  DEPENDS bulwark_simulated_group
  SOURCES copied_disks_test.cpp linearizability_test.cpp overload_test.cpp planned_changes_test.cpp simulation_test.cpp)
add_subdirectory(keys)
add_subdirectory(long)
add_subdirectory(placement)
if(BULWARK_BUILD_APPS AND NOT BULWARK_CORES_ONLY)
  add_subdirectory(expiry)
  add_subdirectory(growing)
endif()
