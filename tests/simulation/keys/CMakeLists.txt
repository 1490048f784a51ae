# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(key_core_test LABELS fast TIMEOUT 1800
  DEPENDS bulwark::consensus_core
  SOURCES host_edges_test.cpp host_history_test.cpp host_rows_test.cpp host_rules_test.cpp joint_command_test.cpp key_clients.cpp
    key_model.cpp key_simulation_test.cpp key_world.cpp simulated_host.cpp takeover_watch_test.cpp)
target_include_directories(key_core_test PRIVATE "${PROJECT_SOURCE_DIR}/consensus/durable")
