# SPDX-License-Identifier: BSD-3-Clause
add_subdirectory(core)
if(BULWARK_CORES_ONLY)
  return()
endif()
find_package(CAF REQUIRED COMPONENTS core io)
find_package(OpenSSL 3.0 REQUIRED)
find_package(spdlog REQUIRED)

# Made and read without CAF, so that programs without actors can.
bulwark_library(certificates
  PRIVATE_DEPENDS OpenSSL::SSL OpenSSL::Crypto
  HEADERS
    include/bulwark/actors/certificates.hpp
  SOURCES
    src/certificate_maker.cpp
    src/certificates.cpp)

bulwark_library(actors
  DEPENDS bulwark::actors_core bulwark::certificates CAF::core
  PRIVATE_DEPENDS CAF::io OpenSSL::SSL OpenSSL::Crypto spdlog::spdlog
  HEADERS
    include/bulwark/actors/child_name.hpp
    include/bulwark/actors/compat.hpp
    include/bulwark/actors/complaints.hpp
    include/bulwark/actors/error_names.hpp
    include/bulwark/actors/last_heard.hpp
    include/bulwark/actors/link.hpp
    include/bulwark/actors/listening.hpp
    include/bulwark/actors/mandate.hpp
    include/bulwark/actors/messages.hpp
    include/bulwark/actors/next_tick.hpp
    include/bulwark/actors/node_config.hpp
    include/bulwark/actors/node_warnings.hpp
    include/bulwark/actors/object_bytes.hpp
    include/bulwark/actors/own_turn.hpp
    include/bulwark/actors/remote_gate.hpp
    include/bulwark/actors/reply_promise.hpp
    include/bulwark/actors/router.hpp
    include/bulwark/actors/router_messages.hpp
    include/bulwark/actors/scheduler_stats.hpp
    include/bulwark/actors/service_actor.hpp
    include/bulwark/actors/service_fence.hpp
    include/bulwark/actors/short_turn.hpp
    include/bulwark/actors/stable_ref.hpp
    include/bulwark/actors/system_actor.hpp
    include/bulwark/actors/tls.hpp
    include/bulwark/actors/unhandled_request.hpp
    include/bulwark/actors/watched_handler.hpp
  SOURCES
    src/answer_way.cpp
    src/compat.cpp
    src/complaints.cpp
    src/connector.cpp
    src/door.cpp
    src/error_names.cpp
    src/hello_check.cpp
    src/link.cpp
    src/link_traffic.cpp
    src/message_types.cpp
    src/link_troubles.cpp
    src/messages.cpp
    src/node_config.cpp
    src/node_warnings.cpp
    src/own_turn.cpp
    src/packet_lane.cpp
    src/remote_gate.cpp
    src/router.cpp
    src/router_control.cpp
    src/router_fan_out.cpp
    src/router_finish.cpp
    src/router_hub.cpp
    src/router_line.cpp
    src/router_workers.cpp
    src/service_actor.cpp
    src/service_actor_mail.cpp
    src/service_fence.cpp
    src/shared_output.cpp
    src/stable_ref.cpp
    src/tcp_addresses.cpp
    src/tcp_dial.cpp
    src/tcp_dialler.cpp
    src/tcp_listener.cpp
    src/tcp_lookups.cpp
    src/tcp_stream.cpp
    src/tls_credentials.cpp
    src/tls_endpoint.cpp
    src/tls_handshakes.cpp
    src/tls_session.cpp
    src/tls_stream.cpp
    src/turnstile.cpp
    src/worker_slot.cpp
    src/worker_news.cpp
    src/watched_handler.cpp
    src/runtime/node_clock.cpp
    src/runtime/node_scheduler.cpp
    src/runtime/worker_pool.cpp
    src/runtime/worker_pool_monitor.cpp
  PCH <caf/all.hpp>)
set_source_files_properties(src/service_actor_mail.cpp
  PROPERTIES COMPILE_OPTIONS -fno-sanitize=vptr SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
