# SPDX-License-Identifier: BSD-3-Clause
# Tests with real processes on loopback. Each has ports or network namespaces of its own, so they run in parallel.
find_package(nlohmann_json 3.11 REQUIRED)
set(BULWARK_PROGRAMS_AS_TESTS ON)
add_subdirectory(backups)
add_subdirectory(disks)
add_subdirectory(launcher)
add_subdirectory(clients)
add_subdirectory(namespaces)
add_subdirectory(outside)
add_subdirectory(growing)
add_subdirectory(parts)
add_subdirectory(power_cut)
add_subdirectory(services)
add_subdirectory(store)
add_subdirectory(versions)

bulwark_program(slow_office DEPENDS bulwark::program SOURCES slow_office.cpp PCH <caf/all.hpp>)
bulwark_program(late_office DEPENDS bulwark::program SOURCES late_office.cpp PCH <caf/all.hpp>)

bulwark_test(cluster_test LABELS cluster TIMEOUT 90
  DEPENDS bulwark::cluster bulwark::load bulwark::testkit nlohmann_json::nlohmann_json
  SOURCES
    abuse_test.cpp
    actor_faults_test.cpp
    application_test.cpp
    blocking_handlers_test.cpp
    checked_load_test.cpp
    faulty_network.cpp
    late_services_test.cpp
    leadership_test.cpp
    membership_test.cpp
    partition_test.cpp
    process_faults_test.cpp
    rolling_restart_test.cpp
    saved_state_test.cpp
    sessions_test.cpp
    smoke_test.cpp
    stale_reads_test.cpp
    support.cpp
    tls_test.cpp
    voters_test.cpp
    transactions_test.cpp
    control_end_test.cpp
    brief_status_test.cpp)
bulwark_test_paths(cluster_test
  BULWARK_PROGRAM "$<TARGET_FILE:bulwark>" EXAMPLE_SHOP "$<TARGET_FILE:example_shop>"
  SLOW_OFFICE "$<TARGET_FILE:slow_office>" LATE_OFFICE "$<TARGET_FILE:late_office>"
  SLEEPERS "$<TARGET_FILE:bulwark-sleepers>")
add_dependencies(cluster_test bulwark example_shop slow_office late_office bulwark-sleepers)

# Moves the wall clock of a process that it is preloaded into.
add_library(bulwark_clock_shim MODULE clock_shim.cpp)
target_compile_features(bulwark_clock_shim PRIVATE cxx_std_23)
target_link_libraries(bulwark_clock_shim PRIVATE ${CMAKE_DL_LIBS})

# Nodes on disks that lose power, fail and fill up, and with clocks that jump; and the rebuild of a damaged one.
bulwark_test(disk_faults_test LABELS cluster TIMEOUT 120 ON_DISK
  DEPENDS
    bulwark::cluster bulwark::consensus_store bulwark::load bulwark::testkit bulwark_power_cut bulwark_simulated_group
    nlohmann_json::nlohmann_json
  SOURCES
    bad_disk_test.cpp
    failing_nodes.cpp
    faulty_network.cpp
    power_cut_test.cpp
    rebuild_test.cpp
    recorded_history.cpp
    support.cpp
    clock_jumps_test.cpp)
target_include_directories(disk_faults_test PRIVATE "${PROJECT_SOURCE_DIR}/consensus" "${PROJECT_SOURCE_DIR}/tests/unit")
bulwark_test_paths(disk_faults_test
  BULWARK_PROGRAM "$<TARGET_FILE:bulwark>" CLOCK_SHIM "$<TARGET_FILE:bulwark_clock_shim>")
add_dependencies(disk_faults_test bulwark bulwark_clock_shim)
