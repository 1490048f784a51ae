# SPDX-License-Identifier: BSD-3-Clause
find_package(nlohmann_json 3.11 REQUIRED)

bulwark_test(growing_simulation_test TIMEOUT 300
  DEPENDS bulwark_simulated_group bulwark::cluster bulwark::node nlohmann_json::nlohmann_json
  SOURCES growing_machines.cpp growing_simulation_test.cpp growing_world.cpp)
target_include_directories(growing_simulation_test PRIVATE
  "${PROJECT_SOURCE_DIR}/apps/platform")
