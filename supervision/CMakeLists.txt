# SPDX-License-Identifier: BSD-3-Clause
add_subdirectory(core)
if(BULWARK_CORES_ONLY)
  return()
endif()

find_package(CAF REQUIRED COMPONENTS core io)
find_package(spdlog REQUIRED)
find_package(Boost 1.74 REQUIRED)  # CRC, headers only

bulwark_library(supervision
  DEPENDS bulwark::supervision_core bulwark::actors
  PRIVATE_DEPENDS $<BUILD_INTERFACE:Boost::headers> spdlog::spdlog
  HEADERS
    include/bulwark/supervision/actor_child.hpp
    include/bulwark/supervision/distributed_child.hpp
    include/bulwark/supervision/events.hpp
    include/bulwark/supervision/failure_rules.hpp
    include/bulwark/supervision/group_port.hpp
    include/bulwark/supervision/heartbeat_monitor.hpp
    include/bulwark/supervision/messages.hpp
    include/bulwark/supervision/process_meter.hpp
    include/bulwark/supervision/recoverable_actor.hpp
    include/bulwark/supervision/recovery.hpp
    include/bulwark/supervision/recovery_store.hpp
    include/bulwark/supervision/routed_child.hpp
    include/bulwark/supervision/services.hpp
    include/bulwark/supervision/sized_pool.hpp
    include/bulwark/supervision/storm_sink.hpp
    include/bulwark/supervision/supervisor.hpp
    include/bulwark/supervision/tree.hpp
  SOURCES
    src/distributed_child.cpp
    src/event_feed.cpp
    src/failure_rules.cpp
    src/heartbeat_monitor.cpp
    src/messages.cpp
    src/peer_opinions.cpp
    src/pool_sizer.cpp
    src/process_meter.cpp
    src/recoverable_actor.cpp
    src/recovery.cpp
    src/recovery_store.cpp
    src/recovery_store_file.cpp
    src/routed_child.cpp
    src/services.cpp
    src/services_actor.cpp
    src/services_gates.cpp
    src/services_loads.cpp
    src/services_orphans.cpp
    src/services_peers.cpp
    src/services_refused.cpp
    src/services_routers.cpp
    src/services_shown.cpp
    src/services_state.cpp
    src/sized_pool.cpp
    src/storm_sink.cpp
    src/supervisor.cpp
    src/supervisor_actor.cpp
    src/supervisor_news.cpp
    src/supervisor_orders.cpp
    src/supervisor_orphans.cpp
    src/supervisor_questions.cpp
    src/supervisor_references.cpp
    src/supervisor_starts.cpp
    src/tree.cpp
  PCH <caf/all.hpp>)
