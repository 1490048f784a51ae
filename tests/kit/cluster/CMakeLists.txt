# SPDX-License-Identifier: BSD-3-Clause
# world/ simulates time, disks and the network; process/ runs one node in it; control/ drives a cluster; checks/ judges the runs.
find_package(CAF REQUIRED COMPONENTS core io)
find_package(spdlog REQUIRED)
bulwark_library(test_cluster COLD
  DEPENDS bulwark::assembly bulwark::testkit
  PRIVATE_DEPENDS $<BUILD_INTERFACE:bulwark_platform_internals> CAF::io spdlog::spdlog Threads::Threads
  PCH <caf/all.hpp>
  HEADERS
    include/bulwark/testkit/call_result.hpp
    include/bulwark/testkit/cluster_events.hpp
    include/bulwark/testkit/cluster_options.hpp
    include/bulwark/testkit/explore.hpp
    include/bulwark/testkit/history.hpp
    include/bulwark/testkit/test_cluster.hpp
    include/bulwark/testkit/test_node.hpp
  SOURCES
    checks/cluster_events.cpp
    checks/explore.cpp
    checks/history.cpp
    control/client_calls.cpp
    control/cluster_health.cpp
    control/cluster_operations.cpp
    control/cluster_state.cpp
    control/fault_injector.cpp
    control/random_faults.cpp
    control/test_cluster.cpp
    control/test_node.cpp
    process/blocking_watchdog.cpp
    process/cluster_recorder.cpp
    process/disk_waiters.cpp
    process/graceful_stop.cpp
    process/node_process.cpp
    process/node_runtime.cpp
    process/virtual_multiplexer.cpp
    world/virtual_disk.cpp
    world/virtual_network.cpp)
# The simulation replaces parts that the libraries keep private.
foreach(folder IN ITEMS actors consensus consensus/durable tests/kit/src)
  target_include_directories(bulwark_test_cluster PRIVATE "${PROJECT_SOURCE_DIR}/${folder}")
endforeach()
