# SPDX-License-Identifier: BSD-3-Clause
# Helpers for system calls that libraries without CAF share. They are not installed.
add_library(bulwark_posix INTERFACE)
target_include_directories(bulwark_posix INTERFACE posix/include)

add_subdirectory(core)
if(BULWARK_CORES_ONLY)
  return()
endif()
# Global, as the precompiled headers of other folders would else be made of whichever CAF the system has.
set(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL ${PROJECT_IS_TOP_LEVEL})
find_package(CAF REQUIRED COMPONENTS core io)
unset(CMAKE_FIND_PACKAGE_TARGETS_GLOBAL)
if(CAF_VERSION MATCHES "^0\\.17\\." AND NOT BULWARK_CAF STREQUAL "1")
  set(BULWARK_CAF_FOUND 0.17 CACHE INTERNAL "")
  set(caf_headers include/bulwark/actors/compat_0_17.hpp include/bulwark/actors/compat_0_17_spawn.hpp
    include/bulwark/actors/compat_0_17_values.hpp)
  set(caf_sources
    runtime/caf_0_17/errors.cpp
    runtime/caf_0_17/mailbox_actor.cpp
    runtime/caf_0_17/node_clock.cpp
    runtime/caf_0_17/scheduler.cpp
    runtime/caf_0_17/types.cpp
    runtime/caf_0_17/values.cpp)
elseif(CAF_VERSION VERSION_GREATER_EQUAL 1.1 AND CAF_VERSION VERSION_LESS 2 AND NOT BULWARK_CAF STREQUAL "0.17")
  set(BULWARK_CAF_FOUND 1 CACHE INTERNAL "")
  set(caf_headers include/bulwark/actors/compat_1.hpp include/bulwark/actors/compat_1_custom_encoding.hpp
    include/bulwark/actors/compat_1_types.hpp)
  set(caf_sources
    runtime/caf_1/errors.cpp
    runtime/caf_1/mailbox_actor.cpp
    runtime/caf_1/node_clock.cpp
    runtime/caf_1/scheduler.cpp
    runtime/caf_1/types.cpp)
else()
  set(wanted "0.17, or 1.1 or a later 1.x")
  if(BULWARK_CAF)
    set(wanted "${BULWARK_CAF}, as BULWARK_CAF says")
  endif()
  message(FATAL_ERROR "CAF ${CAF_VERSION} was found, but bulwark needs ${wanted}. Add the install prefix of a supported version to CMAKE_PREFIX_PATH")
endif()
message(STATUS "bulwark is built on CAF ${CAF_VERSION}")
string(REGEX MATCH "^[0-9]+\\.[0-9]+" caf_series "${CAF_VERSION}")
set(BULWARK_CAF_SERIES "${caf_series}" CACHE INTERNAL "")
find_package(OpenSSL 3.0 REQUIRED)
find_package(spdlog REQUIRED)

# Made and read without CAF, so that programs without actors can.
bulwark_library(certificates
  PRIVATE_DEPENDS OpenSSL::SSL OpenSSL::Crypto
  HEADERS
    include/bulwark/actors/certificates.hpp
  SOURCES
    links/tls/certificate_holder.cpp
    links/tls/certificate_maker.cpp
    links/tls/certificates.cpp
    links/tls/tls_context.cpp)

bulwark_library(actors
  UNITY_GROUPS "^links/" "^(refs|routing)/"
  DEPENDS bulwark::actors_core bulwark::certificates CAF::core
  PRIVATE_DEPENDS $<BUILD_INTERFACE:bulwark_posix> CAF::io OpenSSL::SSL OpenSSL::Crypto spdlog::spdlog
  HEADERS
    ${caf_headers}
    include/bulwark/actors/actor_as.hpp
    include/bulwark/actors/ask.hpp
    include/bulwark/actors/behaviour_function.hpp
    include/bulwark/actors/child_end.hpp
    include/bulwark/actors/child_name.hpp
    include/bulwark/actors/cluster_time.hpp
    include/bulwark/actors/compat.hpp
    include/bulwark/actors/compat_version.hpp
    include/bulwark/actors/complaints.hpp
    include/bulwark/actors/coroutine.hpp
    include/bulwark/actors/declared_messages.hpp
    include/bulwark/actors/deferred.hpp
    include/bulwark/actors/errand.hpp
    include/bulwark/actors/error_names.hpp
    include/bulwark/actors/handlers.hpp
    include/bulwark/actors/json_style.hpp
    include/bulwark/actors/json_value.hpp
    include/bulwark/actors/known_schemas.hpp
    include/bulwark/actors/last_heard.hpp
    include/bulwark/actors/later.hpp
    include/bulwark/actors/link.hpp
    include/bulwark/actors/link_guard.hpp
    include/bulwark/actors/listening.hpp
    include/bulwark/actors/mandate.hpp
    include/bulwark/actors/message_schemas.hpp
    include/bulwark/actors/messages.hpp
    include/bulwark/actors/next_tick.hpp
    include/bulwark/actors/node_config.hpp
    include/bulwark/actors/node_warnings.hpp
    include/bulwark/actors/object_being_read.hpp
    include/bulwark/actors/object_bytes.hpp
    include/bulwark/actors/object_codec.hpp
    include/bulwark/actors/object_schema.hpp
    include/bulwark/actors/own_turn.hpp
    include/bulwark/actors/packed.hpp
    include/bulwark/actors/part_metrics.hpp
    include/bulwark/actors/peer_book.hpp
    include/bulwark/actors/peer_directory.hpp
    include/bulwark/actors/proxy_actor.hpp
    include/bulwark/actors/random_source.hpp
    include/bulwark/actors/relay.hpp
    include/bulwark/actors/remote_gate.hpp
    include/bulwark/actors/reply_promise.hpp
    include/bulwark/actors/request_context.hpp
    include/bulwark/actors/request_outcome.hpp
    include/bulwark/actors/router.hpp
    include/bulwark/actors/router_messages.hpp
    include/bulwark/actors/scheduler_stats.hpp
    include/bulwark/actors/service_actor.hpp
    include/bulwark/actors/service_fence.hpp
    include/bulwark/actors/shared_function.hpp
    include/bulwark/actors/short_turn.hpp
    include/bulwark/actors/stable_ref.hpp
    include/bulwark/actors/stored_message.hpp
    include/bulwark/actors/system_actor.hpp
    include/bulwark/actors/tls.hpp
    include/bulwark/actors/byte_string.hpp
    include/bulwark/actors/refuse.hpp
    include/bulwark/actors/request_meter.hpp
    include/bulwark/actors/span_store.hpp
    include/bulwark/actors/trace_scope.hpp
    include/bulwark/actors/tracing.hpp
    include/bulwark/actors/unhandled_request.hpp
    include/bulwark/actors/unix_time.hpp
    include/bulwark/actors/untyped_task.hpp
    include/bulwark/actors/watched_handler.hpp
  SOURCES
    asking/coroutine.cpp
    asking/declared_messages.cpp
    asking/error_marks.cpp
    asking/json_value.cpp
    asking/known_schemas.cpp
    asking/later.cpp
    asking/message_schemas.cpp
    asking/policy_errors.cpp
    asking/request_context.cpp
    asking/request_outcome.cpp
    asking/stored_message.cpp
    asking/untyped_task.cpp
    asking/byte_string.cpp
    asking/open_request.cpp
    asking/refuse.cpp
    diagnostics/complaints.cpp
    diagnostics/error_names.cpp
    diagnostics/handling_scope.cpp
    diagnostics/load_shedding.cpp
    diagnostics/node_warnings.cpp
    diagnostics/part_metrics.cpp
    diagnostics/request_meter.cpp
    diagnostics/span_store.cpp
    diagnostics/tracing.cpp
    diagnostics/spdlog.cpp
    links/connector.cpp
    links/door.cpp
    links/hello_check.cpp
    links/link.cpp
    links/link_failure_log.cpp
    links/link_traffic.cpp
    links/pacing/frame_pacer.cpp
    links/pacing/paced_scribe.cpp
    links/pacing/pacing_frames.cpp
    links/packet_frames.cpp
    links/packet_lane.cpp
    links/peer_clocks.cpp
    links/published_link.cpp
    links/tcp/shared_output.cpp
    links/tcp/tcp_addresses.cpp
    links/tcp/tcp_dial.cpp
    links/tcp/tcp_dialler.cpp
    links/tcp/tcp_listener.cpp
    links/tcp/tcp_lookups.cpp
    links/tcp/tcp_stream.cpp
    links/tls/tls_credentials.cpp
    links/tls/tls_endpoint.cpp
    links/tls/tls_handshakes.cpp
    links/tls/tls_session.cpp
    links/tls/tls_stream.cpp
    refs/relay.cpp
    refs/remote_gate.cpp
    refs/reply_route.cpp
    refs/service_fence.cpp
    refs/stable_ref.cpp
    routing/router.cpp
    routing/router_control.cpp
    routing/router_fan_out.cpp
    routing/router_finish.cpp
    routing/router_hub.cpp
    routing/router_line.cpp
    routing/router_workers.cpp
    routing/turnstile.cpp
    routing/worker_news.cpp
    routing/worker_slot.cpp
    ${caf_sources}
    runtime/basp.cpp
    runtime/child_end.cpp
    runtime/compat.cpp
    runtime/message_types.cpp
    runtime/messages.cpp
    runtime/node_config.cpp
    runtime/node_scheduler.cpp
    runtime/own_turn.cpp
    runtime/service_actor.cpp
    runtime/service_actor_mail.cpp
    runtime/time_and_randomness.cpp
    runtime/watched_handler.cpp
    runtime/worker_pool.cpp
    runtime/worker_pool_monitor.cpp
  PCH <caf/all.hpp>)
if(BULWARK_CAF_FOUND STREQUAL "1")
  # CAF 1 advises against send(), request() and set_down_handler(), which are all that CAF 0.17 has.
  target_compile_options(bulwark_actors PUBLIC $<BUILD_INTERFACE:-Wno-deprecated-declarations>)
endif()
set_source_files_properties(runtime/caf_0_17/mailbox_actor.cpp
  PROPERTIES COMPILE_OPTIONS -fno-sanitize=vptr SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
