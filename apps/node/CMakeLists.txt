# SPDX-License-Identifier: BSD-3-Clause
find_package(CAF REQUIRED COMPONENTS core io)
find_package(CLI11 2.1 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(spdlog REQUIRED)

set(page "${PROJECT_SOURCE_DIR}/apps/page/src")
file(GLOB page_files CONFIGURE_DEPENDS "${page}/*")
add_custom_command(OUTPUT page_files.cpp
  COMMAND ${CMAKE_COMMAND} -D "FROM=${page}" -D TO=page_files.cpp -P "${PROJECT_SOURCE_DIR}/cmake/embed_page.cmake"
  DEPENDS ${page_files} "${PROJECT_SOURCE_DIR}/cmake/embed_page.cmake" VERBATIM)

bulwark_library(node COLD
  UNITY_GROUPS "^src/|enrolling_options"  # The sources that use CLI11 share a unit.
  DEPENDS bulwark::certificates bulwark::consensus bulwark::supervision
  PRIVATE_DEPENDS
    bulwark::cluster bulwark::kv
    CAF::io $<BUILD_INTERFACE:CLI11::CLI11> $<BUILD_INTERFACE:nlohmann_json::nlohmann_json> spdlog::spdlog
    tomlplusplus::tomlplusplus
  HEADERS
    include/bulwark/node/application.hpp
    include/bulwark/node/application_log.hpp
    include/bulwark/node/application_metrics.hpp
    include/bulwark/node/event_ring.hpp
    include/bulwark/node/node_status.hpp
    include/bulwark/node/options.hpp
    include/bulwark/node/run_node.hpp
  SOURCES
    growing/admin_door.cpp
    growing/admin_requests.cpp
    growing/client_tls.cpp
    growing/enrol.cpp
    growing/enrolling_options.cpp
    growing/greeter.cpp
    growing/join.cpp
    growing/own_register.cpp
    growing/register_machine.cpp
    growing/steward.cpp
    lookout/glance.cpp
    lookout/look.cpp
    lookout/lookout.cpp
    src/application.cpp
    src/application_metrics.cpp
    src/architecture.cpp
    src/control.cpp
    src/control_socket.cpp
    src/end_cause.cpp
    src/event_ring.cpp
    src/events_json.cpp
    src/group_json.cpp
    src/logging.cpp
    src/members_json.cpp
    src/node_tree.cpp
    src/option_files.cpp
    src/options.cpp
    src/process_end.cpp
    src/resource_watch.cpp
    src/run_node.cpp
    src/slow_port.cpp
    src/status_json.cpp
    web/http_exchange.cpp
    web/monitor_port.cpp
    web/page_routes.cpp
    web/page_tokens.cpp
    ${CMAKE_CURRENT_BINARY_DIR}/page_files.cpp
  PCH <caf/all.hpp>)
set_source_files_properties(${CMAKE_CURRENT_BINARY_DIR}/page_files.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_compile_definitions(bulwark_node PRIVATE "BULWARK_VERSION=\"${PROJECT_VERSION}\"")
target_include_directories(bulwark_node PRIVATE ../cluster)
