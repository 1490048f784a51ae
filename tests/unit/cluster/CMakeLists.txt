# SPDX-License-Identifier: BSD-3-Clause

find_package(nlohmann_json 3.11 REQUIRED)

bulwark_test(cluster_unit_test LABELS fast
  DEPENDS bulwark::cluster nlohmann_json::nlohmann_json
  SOURCES
    child_process_test.cpp directory_test.cpp format_test.cpp health_test.cpp line_queue_test.cpp member_plan_test.cpp
    members_view_test.cpp metrics_view_test.cpp output_relay_test.cpp own_command_test.cpp plain_text_test.cpp rebuild_plan_test.cpp
    kept_port_test.cpp)
target_include_directories(cluster_unit_test PRIVATE "${PROJECT_SOURCE_DIR}/apps/platform")

add_executable(fake_bulwark fake_bulwark.cpp fake_node.cpp)
target_link_libraries(fake_bulwark PRIVATE bulwark::command_line)
target_compile_options(fake_bulwark PRIVATE ${BULWARK_TEST_OPTIMIZATION})

bulwark_test(launcher_test LABELS fast TIMEOUT 60
  DEPENDS bulwark::cluster nlohmann_json::nlohmann_json
  SOURCES command_runner.cpp launcher_test.cpp node_deadlines_test.cpp)
bulwark_test_paths(launcher_test FAKE_BULWARK "$<TARGET_FILE:fake_bulwark>")
add_dependencies(launcher_test fake_bulwark)
