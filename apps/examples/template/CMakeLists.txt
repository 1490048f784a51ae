# SPDX-License-Identifier: BSD-3-Clause
# A minimal application with one service and one test. Copy this folder, and configure it in one of two ways:
#
#   cmake -B build -D CMAKE_PREFIX_PATH=/opt/bulwark     uses an installed bulwark
#   cmake -B build -D BULWARK_GIT_URL=URL_OR_PATH        clones bulwark, and builds it with the application
#
# While you develop, add -D HELLO_QUICK_EDITS=ON. Your own sources then compile about a third faster, and bulwark stays optimized.
cmake_minimum_required(VERSION 4.4)
project(hello LANGUAGES CXX)

set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # The scan slows every build down. Remove this line if you use C++ modules.
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE Release)
endif()

set(BULWARK_GIT_URL "" CACHE STRING "URL or absolute path of bulwark's repository. If it is empty, an installed bulwark is used.")
set(BULWARK_GIT_TAG main CACHE STRING "The tag, branch or commit of that repository.")

find_package(GTest REQUIRED)
if(BULWARK_GIT_URL)
  include(FetchContent)
  FetchContent_Declare(bulwark GIT_REPOSITORY "${BULWARK_GIT_URL}" GIT_TAG "${BULWARK_GIT_TAG}")
  FetchContent_MakeAvailable(bulwark)
else()
  find_package(bulwark 0.3 REQUIRED COMPONENTS program testkit)
endif()

option(HELLO_QUICK_EDITS "Compile the sources of the application without optimization" OFF)
if(HELLO_QUICK_EDITS)
  add_compile_options(-O0)
endif()

add_executable(hello main.cpp)
target_link_libraries(hello PRIVATE bulwark::program)
# bulwark's headers are then parsed once instead of for each source and each edit.
target_precompile_headers(hello PRIVATE <bulwark/bulwark.hpp>)

enable_testing()
add_executable(greeting_test greeting_test.cpp)
target_link_libraries(greeting_test PRIVATE bulwark::testkit GTest::gmock_main)
add_test(NAME greeting_test COMMAND greeting_test)
