# SPDX-License-Identifier: BSD-3-Clause
# Services across nodes, each node a process: restarted in order under load, and stopped by a signal.
bulwark_program(serving_node
  DEPENDS bulwark::cluster bulwark::consensus bulwark::kv
  SOURCES handled_questions.cpp serving_node.cpp
  PCH <caf/all.hpp>)
target_include_directories(serving_node PRIVATE "${PROJECT_SOURCE_DIR}/tests/cluster")

bulwark_test(serving_nodes_test LABELS cluster TIMEOUT 300
  DEPENDS bulwark::checked_load bulwark::cluster bulwark::consensus bulwark::testkit
  SOURCES
    handled_questions.cpp
    restarted_processes_test.cpp
    serving_nodes.cpp
    stopped_owner_test.cpp
  PCH <caf/all.hpp>)
target_include_directories(serving_nodes_test PRIVATE
  "${PROJECT_SOURCE_DIR}/tests/actor/services" "${PROJECT_SOURCE_DIR}/supervision")
bulwark_test_paths(serving_nodes_test SERVING_NODE "$<TARGET_FILE:serving_node>")
add_dependencies(serving_nodes_test serving_node)
