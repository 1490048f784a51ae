# SPDX-License-Identifier: BSD-3-Clause
add_subdirectory(core)
if(BULWARK_CORES_ONLY)
  return()
endif()

find_package(CAF REQUIRED COMPONENTS core io)
find_package(spdlog REQUIRED)
find_package(Boost 1.74 REQUIRED)  # CRC, headers only

bulwark_library(supervision
  UNITY_GROUPS "^(detection|services)/" "^crashes/" "^policies/" "^processes/"
  DEPENDS bulwark::supervision_core bulwark::actors
  PRIVATE_DEPENDS $<BUILD_INTERFACE:bulwark_posix> $<BUILD_INTERFACE:Boost::headers> spdlog::spdlog
  HEADERS
    include/bulwark/supervision/actor_child.hpp
    include/bulwark/supervision/call_policy.hpp
    include/bulwark/supervision/crash_reports.hpp
    include/bulwark/supervision/distributed_child.hpp
    include/bulwark/supervision/events.hpp
    include/bulwark/supervision/failure_rules.hpp
    include/bulwark/supervision/group_port.hpp
    include/bulwark/supervision/heartbeat_monitor.hpp
    include/bulwark/supervision/isolated_child.hpp
    include/bulwark/supervision/ask_key.hpp
    include/bulwark/supervision/keyed_letter.hpp
    include/bulwark/supervision/keyed_ref.hpp
    include/bulwark/supervision/messages.hpp
    include/bulwark/supervision/process_meter.hpp
    include/bulwark/supervision/process_options.hpp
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
    crashes/code_address.cpp
    crashes/crash_handler.cpp
    crashes/crash_record.cpp
    crashes/crash_reports.cpp
    crashes/stack_text.cpp
    detection/heartbeat_monitor.cpp
    detection/peer_opinions.cpp
    detection/process_meter.cpp
    events/event_feed.cpp
    events/storm_sink.cpp
    policies/call_policy.cpp
    policies/cluster_limiter.cpp
    policies/policy_actor.cpp
    policies/policy_directory.cpp
    policies/policy_status.cpp
    pools/pool_sizer.cpp
    pools/routed_child.cpp
    pools/sized_pool.cpp
    processes/binary_protocol.cpp
    processes/descriptor_watch.cpp
    processes/isolated_host.cpp
    processes/isolated_main.cpp
    processes/outgoing_requests.cpp
    processes/parent_link.cpp
    processes/process_actor.cpp
    processes/process_channel.cpp
    processes/process_child.cpp
    processes/process_pool.cpp
    processes/worker_process.cpp
    recovery/recoverable_actor.cpp
    recovery/recovery.cpp
    recovery/recovery_store.cpp
    recovery/recovery_store_file.cpp
    services/distributed_child.cpp
    services/export_table.cpp
    services/keyed_ref.cpp
    services/retry_queue.cpp
    services/services.cpp
    services/services_actor.cpp
    services/node_endpoints.cpp
    services/services_gates.cpp
    services/services_loads.cpp
    services/services_orphans.cpp
    services/services_peers.cpp
    services/services_routers.cpp
    services/services_state.cpp
    trees/failure_rules.cpp
    trees/messages.cpp
    trees/supervisor.cpp
    trees/supervisor_actor.cpp
    trees/supervisor_members.cpp
    trees/supervisor_news.cpp
    trees/supervisor_orders.cpp
    trees/supervisor_orphans.cpp
    trees/supervisor_questions.cpp
    trees/supervisor_references.cpp
    trees/supervisor_starts.cpp
    trees/tree.cpp
  PCH <caf/all.hpp>)
include(backtrace)
bulwark_use_backtrace(bulwark_supervision)
