# SPDX-License-Identifier: BSD-3-Clause
add_library(bulwark_fuzz_targets STATIC targets.cpp)
target_include_directories(bulwark_fuzz_targets PUBLIC "${CMAKE_CURRENT_SOURCE_DIR}" PRIVATE "${PROJECT_SOURCE_DIR}/consensus")
target_link_libraries(bulwark_fuzz_targets PUBLIC bulwark::consensus_store bulwark::kv_core bulwark::supervision_core)

bulwark_test(fuzz_test LABELS fast DEPENDS bulwark_fuzz_targets SOURCES fuzz_test.cpp)

if(NOT BULWARK_CORES_ONLY)
  target_sources(bulwark_fuzz_targets PRIVATE frontend_targets.cpp store_targets.cpp text_targets.cpp)
  target_compile_definitions(bulwark_fuzz_targets PRIVATE BULWARK_FUZZ_FRONTENDS
    "BULWARK_RDB_FOLDER=\"${PROJECT_SOURCE_DIR}/tests/cluster/store\"")
  target_compile_options(bulwark_fuzz_targets PRIVATE ${BULWARK_TEST_OPTIMIZATION})
  target_link_libraries(bulwark_fuzz_targets PUBLIC bulwark::kv bulwark::parts PRIVATE bulwark_platform_internals)
  target_include_directories(bulwark_fuzz_targets PRIVATE "${PROJECT_SOURCE_DIR}/apps/kv/core")
  target_include_directories(bulwark_fuzz_targets SYSTEM PRIVATE "${BULWARK_SODIUM_HEADERS}")
  target_sources(fuzz_test PRIVATE frontend_exceptions_test.cpp frontend_signals_test.cpp)
  target_include_directories(fuzz_test PRIVATE "${PROJECT_SOURCE_DIR}/apps/platform")
endif()

# libFuzzer comes with clang alone: tests/fuzz/run builds this in a directory of its own.
if(BULWARK_FUZZERS)
  add_executable(bulwark_fuzzer fuzz_main.cpp)
  target_link_libraries(bulwark_fuzzer PRIVATE bulwark_fuzz_targets)
  target_link_options(bulwark_fuzzer PRIVATE -fsanitize=fuzzer)
endif()
