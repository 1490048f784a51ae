# SPDX-License-Identifier: BSD-3-Clause
# A client of the key-value service, and clients that check what it promises.
bulwark_library(checked_load
  DEPENDS bulwark::actors_core Threads::Threads
  PRIVATE_DEPENDS bulwark::os $<BUILD_INTERFACE:bulwark_platform_internals>
  HEADERS
    include/bulwark/load/checked_load.hpp
    include/bulwark/load/client.hpp
    include/bulwark/load/endpoint.hpp
    include/bulwark/load/latency_histogram.hpp
    include/bulwark/load/models.hpp
    include/bulwark/load/port_block.hpp
    include/bulwark/load/process.hpp
    include/bulwark/load/resp.hpp
    include/bulwark/load/suspicions.hpp
    include/bulwark/load/tcp_stream.hpp
    include/bulwark/load/write_watch.hpp
  SOURCES
    src/checked_load.cpp
    src/checked_state.cpp
    src/client.cpp
    src/endpoint.cpp
    src/latency_histogram.cpp
    src/load_client.cpp
    src/models.cpp
    src/port_block.cpp
    src/process.cpp
    src/resp.cpp
    src/suspicions.cpp
    src/tcp_stream.cpp
    src/write_watch.cpp)

# Real clusters for tests, benchmarks and the demo. It starts nodes through the launcher, and asks them as the command line does.
find_package(CLI11 2.1 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)

bulwark_library(load COLD
  UNITY_GROUPS "containment"
  DEPENDS bulwark::checked_load
  PRIVATE_DEPENDS bulwark::cluster bulwark::supervision CLI11::CLI11 nlohmann_json::nlohmann_json
  HEADERS
    include/bulwark/load/demo.hpp
    include/bulwark/load/local_cluster.hpp
  SOURCES
    src/cluster_events.cpp
    src/containment_demo.cpp
    src/demo.cpp
    src/demo_options.cpp
    src/demo_report.cpp
    src/fault.cpp
    src/local_cluster.cpp
    src/progress.cpp)
