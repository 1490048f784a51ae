# SPDX-License-Identifier: BSD-3-Clause
# The functions that declare tests.
#
# tests/run gives ctest nine slots for every two cores. A test with real processes takes three, and any other test two. SLOTS sets fewer
# for a test that mostly waits for timers, or more for one that keeps a core busy beside its cluster.
include_guard(GLOBAL)
include(bulwark_targets)

set(BULWARK_TEST_DISK /tmp CACHE PATH "The folder for the temporary files of the tests of storage")
mark_as_advanced(BULWARK_TEST_DISK)

# bulwark_test_properties(<result> <timeout> <slots> <label>): the properties by which ctest schedules a test. Values may be empty.
function(bulwark_test_properties result timeout slots label)
  if(NOT timeout)
    set(timeout 120)
  endif()
  if(CMAKE_BUILD_TYPE STREQUAL "Debug")  # Unoptimized code is many times slower, above all under sanitizers.
    math(EXPR timeout "${timeout} * 4")
  endif()
  if(NOT slots AND label STREQUAL "cluster")
    set(slots 3)
  elseif(NOT slots)
    set(slots 2)
  endif()
  set(properties TIMEOUT ${timeout} PROCESSORS ${slots})
  if(label)
    list(APPEND properties LABELS ${label})
  endif()
  if(NOT label STREQUAL "fast")  # The slow tests start first, also in a new build folder, where ctest has no timings yet.
    list(APPEND properties COST ${timeout})
  endif()
  set(${result} ${properties} PARENT_SCOPE)
endfunction()

# bulwark_test(<name> [LABELS l...] [TIMEOUT s] [SLOTS n] [ON_DISK] [NO_SUPPRESSED_LEAKS] DEPENDS t... SOURCES s... [PCH h...])
#
# A GoogleTest program whose cases ctest lists one by one. The label "fast" puts it into the sanitizer runs as well, and into the
# target fast_tests. GoogleTest is precompiled; PCH adds to that. ON_DISK is for tests of storage: their temporary files stay on
# a real disk when tests/run keeps those of the others in memory, and only one of them runs at a time. The cases that match one
# of the patterns in SLOW_CASES get no labels, which keeps them out of the sanitizer runs. With NO_SUPPRESSED_LEAKS, even the
# leaks in tests/leaks_of_caf.txt fail a test.
function(bulwark_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "ON_DISK;NO_SUPPRESSED_LEAKS" "TIMEOUT;SLOTS" "DEPENDS;SOURCES;LABELS;PCH;SLOW_CASES")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "bulwark_test(${name}): unexpected ${arg_UNPARSED_ARGUMENTS}")
  endif()
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ${arg_DEPENDS} GTest::gmock_main)
  target_compile_features(${name} PRIVATE cxx_std_23)
  # Tests take longer to build than to run: so they are optimised less than what they test.
  target_compile_options(${name} PRIVATE ${BULWARK_TEST_OPTIMIZATION})
  target_include_directories(${name} PRIVATE "${PROJECT_SOURCE_DIR}/tests/support")
  bulwark_tests_need(${name})
  bulwark_link_quickly(${name})
  bulwark_precompile(${name} <gmock/gmock.h> <gtest/gtest.h> ${arg_PCH})
  if(CMAKE_DISABLE_PRECOMPILE_HEADERS)  # Tests may rely on these headers without including them.
    foreach(header IN ITEMS <gmock/gmock.h> ${arg_PCH})
      string(REGEX REPLACE "[<>]" "" header "${header}")
      target_compile_options(${name} PRIVATE "SHELL:-include ${header}")
    endforeach()
  endif()
  if("fast" IN_LIST arg_LABELS)
    if(NOT TARGET fast_tests)
      add_custom_target(fast_tests)
    endif()
    add_dependencies(fast_tests ${name})
  endif()
  bulwark_test_properties(properties "${arg_TIMEOUT}" "${arg_SLOTS}" "${arg_LABELS}")
  if(arg_ON_DISK)
    list(APPEND properties RESOURCE_LOCK disk ENVIRONMENT_MODIFICATION "TMPDIR=set:${BULWARK_TEST_DISK}")
  endif()
  set(filter "")
  if(arg_SLOW_CASES)
    list(JOIN arg_SLOW_CASES ":" slow_cases)
    set(filter TEST_FILTER "-${slow_cases}")
    bulwark_test_properties(slow_properties "${arg_TIMEOUT}" "${arg_SLOTS}" "")
    gtest_discover_tests(${name} TEST_PREFIX "${name}." DISCOVERY_TIMEOUT 60 TEST_FILTER "${slow_cases}" PROPERTIES ${slow_properties})
  endif()
  if(NOT arg_NO_SUPPRESSED_LEAKS)
    list(APPEND properties ENVIRONMENT "LSAN_OPTIONS=suppressions=${PROJECT_SOURCE_DIR}/tests/leaks_of_caf.txt:print_suppressions=0")
  endif()
  gtest_discover_tests(${name} TEST_PREFIX "${name}." DISCOVERY_TIMEOUT 60 ${filter} PROPERTIES ${properties})
endfunction()

# bulwark_script_test(<name> [TIMEOUT s] [SLOTS n] [ENVIRONMENT name=value...] COMMAND word...)
#
# A test with real processes. It counts as skipped if it exits with 77.
function(bulwark_script_test name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "TIMEOUT;SLOTS" "ENVIRONMENT;COMMAND")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "bulwark_script_test(${name}): unexpected ${arg_UNPARSED_ARGUMENTS}")
  endif()
  add_test(NAME ${name} COMMAND ${arg_COMMAND})
  bulwark_test_properties(properties "${arg_TIMEOUT}" "${arg_SLOTS}" cluster)
  set(environment PYTHONDONTWRITEBYTECODE=1 "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/cluster/parts" ${arg_ENVIRONMENT})
  set_tests_properties(${name} PROPERTIES ${properties} SKIP_RETURN_CODE 77 ENVIRONMENT "${environment}")
endfunction()

# bulwark_unittest_cases(<prefix> <script> <argument of bulwark_script_test>...)
#
# Makes each test method of a Python script a test of its own, so that the methods run in parallel.
function(bulwark_unittest_cases prefix script)
  cmake_path(ABSOLUTE_PATH script)
  set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${script}")
  file(STRINGS "${script}" lines REGEX "^(class |    def test_)")
  foreach(line IN LISTS lines)
    if(line MATCHES "^class ([A-Za-z0-9_]+)")
      set(class ${CMAKE_MATCH_1})
    elseif(line MATCHES "def test_([A-Za-z0-9_]+)")
      bulwark_script_test(${prefix}.${CMAKE_MATCH_1} ${ARGN} COMMAND /usr/bin/python3 "${script}" ${class}.test_${CMAKE_MATCH_1})
    endif()
  endforeach()
endfunction()

# bulwark_test_paths(<target> <NAME> <path>...)
#
# Generates the header "test_paths.hpp" for the target, which declares each NAME as a C string. Only a tiny source contains the paths.
# As compile definitions, they would keep the compiler cache from sharing the target's objects between checkouts.
function(bulwark_test_paths target)
  set(folder "${CMAKE_CURRENT_BINARY_DIR}/${target}_paths")
  set(declarations "#pragma once\n")
  set(definitions "#include \"test_paths.hpp\"\n")
  set(pairs ${ARGN})
  while(pairs)
    list(POP_FRONT pairs name path)
    string(APPEND declarations "extern const char* const ${name};\n")
    string(APPEND definitions "const char* const ${name} = R\"path(${path})path\";\n")
  endwhile()
  file(GENERATE OUTPUT "${folder}/test_paths.hpp" CONTENT "${declarations}")
  file(GENERATE OUTPUT "${folder}/test_paths.cpp" CONTENT "${definitions}")
  target_sources(${target} PRIVATE "${folder}/test_paths.cpp")
  set_source_files_properties("${folder}/test_paths.cpp" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
  target_include_directories(${target} PRIVATE "${folder}")
endfunction()

# bulwark_tests_need(<target>...): tests/run builds these targets. It leaves out the programs that no test runs, such as benchmarks.
function(bulwark_tests_need)
  if(NOT BULWARK_BUILD_TESTS)
    return()
  endif()
  if(NOT TARGET test_programs)
    add_custom_target(test_programs)
  endif()
  add_dependencies(test_programs ${ARGN})
endfunction()
