# SPDX-License-Identifier: BSD-3-Clause
find_package(GTest REQUIRED)
include(GoogleTest)

add_subdirectory(unit)
add_subdirectory(scenario)
add_subdirectory(simulation)
if(BULWARK_BUILD_APPS)
  add_subdirectory(fuzz)
endif()
if(NOT BULWARK_CORES_ONLY)
  add_subdirectory(kit)
  if(BULWARK_BUILD_APPS)
    add_subdirectory(actor)
    add_subdirectory(cluster)
    add_subdirectory(docs)
    add_subdirectory(page)
  endif()
endif()

add_test(NAME layers COMMAND ${CMAKE_COMMAND} -P "${PROJECT_SOURCE_DIR}/cmake/layer_check.cmake")
add_test(NAME layers.check_finds_violations COMMAND ${CMAKE_COMMAND} -D "SCRATCH=${PROJECT_BINARY_DIR}/layer_check_test"
  -P "${PROJECT_SOURCE_DIR}/cmake/layer_check_test.cmake")
add_test(NAME setup COMMAND "${PROJECT_SOURCE_DIR}/cmake/setup_test.sh")
add_test(NAME mutants.plant COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/mutants/plant_test")
add_test(NAME mutants.every_bug_has_its_place COMMAND "${CMAKE_CURRENT_SOURCE_DIR}/mutants/run" --check)
add_test(NAME mutants.every_shortcut_has_its_place WORKING_DIRECTORY "${PROJECT_SOURCE_DIR}"
  COMMAND sh -c "tests/mutants/plant --dry-run . apps/bench/shortcuts/*.without")
