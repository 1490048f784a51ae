# SPDX-License-Identifier: BSD-3-Clause
find_package(CLI11 2.1 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)

bulwark_program(bulwark-bench
  DEPENDS bulwark::load CLI11::CLI11 nlohmann_json::nlohmann_json
  SOURCES
    src/closed_loop.cpp
    src/detection.cpp
    src/failover.cpp
    src/main.cpp
    src/report.cpp
    src/scheduling.cpp
    src/snapshot_pauses.cpp)

bulwark_program(bulwark-sleepers DEPENDS bulwark::program SOURCES src/sleepers_main.cpp PCH <caf/all.hpp>)

bulwark_program(bulwark-isolation-bench DEPENDS bulwark::supervision SOURCES isolation/main.cpp PCH <caf/all.hpp>)

bulwark_program(bench_detector
  DEPENDS bulwark::supervision_core CLI11::CLI11
  SOURCES src/detector/main.cpp src/detector/plot.cpp src/detector/rivals.cpp src/detector/traces.cpp)

bulwark_program(bulwark-supervision-bench
  DEPENDS bulwark::supervision CLI11::CLI11
  SOURCES
    src/supervision_children.cpp
    src/supervision_main.cpp
    src/supervision_restarts.cpp
    src/supervision_samples.cpp)

bulwark_program(bulwark-router-bench
  DEPENDS bulwark::actors CLI11::CLI11
  SOURCES
    src/router/balance.cpp
    src/router/open_loop.cpp
    src/router/overhead.cpp
    src/router/plot.cpp
    src/router/pressure.cpp
    src/router/results.cpp
    src/router/router_main.cpp)

bulwark_program(bulwark-groups-bench
  DEPENDS bulwark::consensus CLI11::CLI11
  SOURCES src/groups_main.cpp)

bulwark_program(bulwark-log-bench
  DEPENDS bulwark::consensus_store bulwark::kv_core CLI11::CLI11
  SOURCES src/log_main.cpp)
bulwark_use_jemalloc(bulwark-log-bench) # as the program whose log it measures

# The nodes that parts/run measures; tests/cluster/parts breaks them.
bulwark_program(bulwark-parts DEPENDS bulwark::program SOURCES parts/nodes.cpp PCH <caf/all.hpp>)
bulwark_use_jemalloc(bulwark-parts)
bulwark_program(bulwark-notes DEPENDS bulwark::program SOURCES parts/notes.cpp PCH <caf/all.hpp>)
bulwark_use_jemalloc(bulwark-notes)
bulwark_program(bulwark-indexed DEPENDS bulwark::program SOURCES parts/indexed.cpp PCH <caf/all.hpp>)
bulwark_use_jemalloc(bulwark-indexed)
bulwark_program(bulwark-bank DEPENDS bulwark::program SOURCES parts/bank.cpp PCH <caf/all.hpp>)
bulwark_use_jemalloc(bulwark-bank)
find_package(Boost 1.81 REQUIRED)
bulwark_program(bulwark-plain-http DEPENDS Boost::headers SOURCES parts/plain_http.cpp)
bulwark_use_jemalloc(bulwark-plain-http)
bulwark_program(bulwark-open-loop DEPENDS Boost::headers CLI11::CLI11 nlohmann_json::nlohmann_json SOURCES parts/open_loop.cpp)

if(BULWARK_BUILD_TESTS)
  bulwark_program(bulwark-test-cluster-bench DEPENDS bulwark::test_cluster SOURCES src/test_cluster_main.cpp PCH <caf/all.hpp>)
endif()
