# SPDX-License-Identifier: BSD-3-Clause
# A disk that loses power under real processes: a library to be preloaded, and the tests' side of it.
add_library(bulwark_power_cut_shim MODULE shim.cpp shim_disk.cpp)
target_compile_features(bulwark_power_cut_shim PRIVATE cxx_std_23)
target_link_libraries(bulwark_power_cut_shim PRIVATE ${CMAKE_DL_LIBS})

add_library(bulwark_power_cut STATIC cut_power.cpp failing_disk.cpp journal_reader.cpp)
target_compile_features(bulwark_power_cut PUBLIC cxx_std_23)
target_include_directories(bulwark_power_cut PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}")
bulwark_test_paths(bulwark_power_cut POWER_CUT_SHIM "$<TARGET_FILE:bulwark_power_cut_shim>")
add_dependencies(bulwark_power_cut bulwark_power_cut_shim)

bulwark_program(disk_script SOURCES disk_script.cpp)
bulwark_test(power_cut_shim_test LABELS cluster TIMEOUT 60 ON_DISK
  DEPENDS bulwark_power_cut bulwark::load
  SOURCES shim_test.cpp)
bulwark_test_paths(power_cut_shim_test DISK_SCRIPT "$<TARGET_FILE:disk_script>")
add_dependencies(power_cut_shim_test disk_script)

if(TARGET bulwark_rocks_engine)
  bulwark_program(row_script DEPENDS bulwark::rocks_engine SOURCES row_script.cpp)
  target_include_directories(row_script PRIVATE "${PROJECT_SOURCE_DIR}/tests/unit/rows"
    "${PROJECT_SOURCE_DIR}/consensus" "${PROJECT_SOURCE_DIR}/consensus/durable")
  bulwark_test(rocksdb_faults_test LABELS cluster TIMEOUT 600 ON_DISK
    DEPENDS bulwark_power_cut bulwark::load
    SOURCES rocksdb_faults_test.cpp)
  bulwark_test_paths(rocksdb_faults_test ROW_SCRIPT "$<TARGET_FILE:row_script>")
  add_dependencies(rocksdb_faults_test row_script)
endif()
