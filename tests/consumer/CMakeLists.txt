# SPDX-License-Identifier: BSD-3-Clause
cmake_minimum_required(VERSION 3.25)  # Projects written for earlier releases have the policies of this version, and C++20.
project(bulwark_consumer LANGUAGES CXX)

find_package(bulwark 0.1 REQUIRED COMPONENTS program testkit)
find_package(bulwark 0.1 REQUIRED)  # parts of a project may each look for it
add_executable(consumer main.cpp)
target_link_libraries(consumer PRIVATE bulwark::supervision bulwark::consensus)

add_executable(user_test user_test.cpp)
target_link_libraries(user_test PRIVATE bulwark::testkit GTest::gmock_main)

add_executable(consumer_cluster cluster.cpp)
target_link_libraries(consumer_cluster PRIVATE bulwark::program)

# The libraries may be a part of a shared one.
add_library(shared_cluster SHARED cluster.cpp)
target_link_libraries(shared_cluster PRIVATE bulwark::program)
target_link_options(shared_cluster PRIVATE -Wl,--no-undefined)

# Examples that people copy need nothing but the package.
add_executable(cluster_service ../../apps/examples/src/cluster_service.cpp)
target_link_libraries(cluster_service PRIVATE bulwark::consensus)
add_executable(last_of_tutorial ../../apps/examples/tutorial/7_upgrade.cpp)
target_link_libraries(last_of_tutorial PRIVATE bulwark::program)

if(BULWARK_CAF STREQUAL "0.17")  # It uses the API of CAF 0.17.
  add_executable(older_program older_program.cpp)
  target_link_libraries(older_program PRIVATE bulwark::consensus)
endif()

# An application written for release 0.2.0.
add_library(market_parts STATIC market/http_client.cpp market/market.cpp)
set_target_properties(market_parts PROPERTIES UNITY_BUILD ON)
target_link_libraries(market_parts PUBLIC bulwark::program)
add_executable(market market/main.cpp)
target_link_libraries(market PRIVATE market_parts)
add_executable(market_test market/market_test.cpp)
target_link_libraries(market_test PRIVATE market_parts bulwark::testkit GTest::gtest_main)
find_package(bulwark REQUIRED COMPONENTS test_cluster)
add_executable(market_cluster_test market/cluster_test.cpp)
target_link_libraries(market_cluster_test PRIVATE market_parts bulwark::test_cluster GTest::gtest_main)

# Every header and name of an earlier release is still available.
file(STRINGS promised_headers.txt promised REGEX "^[^#]")
list(TRANSFORM promised REPLACE "(.+)" "#include <\\1>")
list(JOIN promised "\n" promised)
include(promised_names.cmake)
code_for_promised_names(uses_of_names)
file(CONFIGURE OUTPUT promised_headers.cpp CONTENT "${promised}\n${uses_of_names}")
add_library(promised_headers OBJECT "${PROJECT_BINARY_DIR}/promised_headers.cpp")
target_link_libraries(promised_headers PRIVATE bulwark::program bulwark::testkit bulwark::test_cluster)
