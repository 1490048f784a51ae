# SPDX-License-Identifier: BSD-3-Clause
cmake_minimum_required(VERSION 4.4)
project(bulwark VERSION 0.3.0 LANGUAGES CXX DESCRIPTION "Fault-tolerant services on the C++ Actor Framework")

option(BULWARK_BUILD_APPS "Build the programs in apps/" ${PROJECT_IS_TOP_LEVEL})
option(BULWARK_BUILD_TESTS "Build the tests" ${PROJECT_IS_TOP_LEVEL})
option(BULWARK_INSTALL "Make rules to install the libraries and the program" ${PROJECT_IS_TOP_LEVEL})
option(BULWARK_JEMALLOC "The program takes its memory from jemalloc (docs/performance.md says what that brings)" OFF)
option(BULWARK_CORES_ONLY "Build only the CAF-free cores and their tests (for the thread sanitizer)" OFF)
set(BULWARK_CAF "$ENV{BULWARK_CAF}" CACHE STRING "0.17 or 1: take only this CAF. Empty: that of CMAKE_PREFIX_PATH, or else of the system")

if(NOT PROJECT_IS_TOP_LEVEL AND NOT DEFINED CMAKE_UNITY_BUILD)
  set(CMAKE_UNITY_BUILD ON)  # This is several times faster, and does not affect the targets of the parent project.
endif()

list(PREPEND CMAKE_MODULE_PATH "${PROJECT_SOURCE_DIR}/cmake")
include(compiler_check)
bulwark_check_compiler(FATAL_ERROR)
if(PROJECT_IS_TOP_LEVEL)
  bulwark_check_dynamic_linker(FATAL_ERROR)
else()
  bulwark_check_dynamic_linker(WARNING)  # The parent project may give its programs a search path.
endif()
include(bulwark_targets)
include(bulwark_tests)

find_package(Threads REQUIRED)

# Who only wants to run the programs need not install what tests take.
if(BULWARK_BUILD_TESTS)
  find_package(GTest QUIET)
  if(NOT GTest_FOUND)
    message(STATUS "No GoogleTest here: the tests are left out")
    set(BULWARK_BUILD_TESTS OFF)
  endif()
endif()

if(BULWARK_BUILD_TESTS)
  enable_testing()
endif()

add_subdirectory(actors)
add_subdirectory(supervision)
add_subdirectory(consensus)
if(BULWARK_BUILD_APPS)
  add_subdirectory(apps)
endif()
if(BULWARK_BUILD_TESTS)
  add_subdirectory(tests)
endif()
if(BULWARK_INSTALL AND NOT BULWARK_CORES_ONLY)
  include(install)
endif()
if(NOT BULWARK_CORES_ONLY)
  include(on_demand)  # after the install rules, which must not expect these libraries to be built
endif()
