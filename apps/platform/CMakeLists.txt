# SPDX-License-Identifier: BSD-3-Clause
# The framework that every application links. cmake/layer_check.cmake defines which folder may use which.
find_package(Boost 1.81 REQUIRED)  # Asio and Beast, headers only
find_package(BulwarkCctz REQUIRED)
find_package(BulwarkRocksDB REQUIRED)
find_package(BulwarkSodium REQUIRED)
find_package(BulwarkZstd REQUIRED)
find_package(CAF REQUIRED COMPONENTS core io)
find_package(CLI11 2.1 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)
find_package(spdlog REQUIRED)
find_package(tomlplusplus REQUIRED)
find_package(ZLIB REQUIRED)

# The program and the tests link this to include the private headers, as "folder/name.hpp".
add_library(bulwark_platform_internals INTERFACE)
target_include_directories(bulwark_platform_internals INTERFACE "${CMAKE_CURRENT_SOURCE_DIR}")
target_link_libraries(bulwark_platform_internals INTERFACE bulwark_posix Boost::headers CLI11::CLI11 nlohmann_json::nlohmann_json)
target_include_directories(bulwark_platform_internals SYSTEM INTERFACE "${BULWARK_CCTZ_HEADERS}" ${ZLIB_INCLUDE_DIRS})
set(internals $<BUILD_INTERFACE:bulwark_platform_internals>)

bulwark_library(os COLD
  DEPENDS bulwark::actors_core $<BUILD_INTERFACE:Boost::headers>
  PRIVATE_DEPENDS ${internals} Threads::Threads
  HEADERS
    os/include/bulwark/cluster/checked_output.hpp
    os/include/bulwark/cluster/child_process.hpp
    os/include/bulwark/cluster/directory.hpp
    os/include/bulwark/cluster/directory_lock.hpp
    os/include/bulwark/cluster/failure.hpp
    os/include/bulwark/cluster/ignored_signal.hpp
    os/include/bulwark/cluster/launcher_link.hpp
    os/include/bulwark/cluster/line_queue.hpp
    os/include/bulwark/cluster/log_file.hpp
    os/include/bulwark/cluster/output_relay.hpp
    os/include/bulwark/cluster/own_command.hpp
    os/include/bulwark/cluster/plain_text.hpp
    os/include/bulwark/cluster/port_locker.hpp
    os/include/bulwark/cluster/program_name.hpp
    os/include/bulwark/cluster/table.hpp
    os/include/bulwark/cluster/unique_fd.hpp
  SOURCES
    os/checked_output.cpp
    os/child_process.cpp
    os/directory.cpp
    os/directory_lock.cpp
    os/forked_task.cpp
    os/launcher_link.cpp
    os/line_queue.cpp
    os/log_file.cpp
    os/output_relay.cpp
    os/own_command.cpp
    os/plain_text.cpp
    os/port_locker.cpp
    os/program_name.cpp
    os/table.cpp
    os/terminal.cpp
    os/whole_file.cpp
    os/work_folder.cpp)

# The TLS client is a unit of its own, so that a program without a server pulls in no actor code.
bulwark_library(net
  UNITY_GROUPS "tls_connection|host_header"
  DEPENDS bulwark::os
  PRIVATE_DEPENDS ${internals} bulwark::actors bulwark::certificates OpenSSL::SSL OpenSSL::Crypto Threads::Threads
  HEADERS
    net/include/bulwark/cluster/host_header.hpp
  SOURCES
    net/client_stream.cpp
    net/connection.cpp
    net/host_header.cpp
    net/http_connection.cpp
    net/server.cpp
    net/slow_port.cpp
    net/tls_connection.cpp
    net/web_port.cpp)

# The client side of administration: the launcher and the commands.
bulwark_library(cluster COLD
  UNITY_GROUPS "^cli/"
  DEPENDS bulwark::net
  PRIVATE_DEPENDS
    ${internals} bulwark::certificates bulwark::consensus_store bulwark::durable bulwark::rocks_engine bulwark::supervision_core
    OpenSSL::SSL OpenSSL::Crypto Threads::Threads
  HEADERS
    admin/include/bulwark/cluster/cluster_config.hpp
    admin/include/bulwark/cluster/cluster_view.hpp
    admin/include/bulwark/cluster/common_options.hpp
    admin/include/bulwark/cluster/control_client.hpp
    admin/include/bulwark/cluster/control_server.hpp
    admin/include/bulwark/cluster/control_socket.hpp
    admin/include/bulwark/cluster/events_view.hpp
    admin/include/bulwark/cluster/health.hpp
    admin/include/bulwark/cluster/log_view.hpp
    admin/include/bulwark/cluster/member_plan.hpp
    admin/include/bulwark/cluster/members_view.hpp
    admin/include/bulwark/cluster/metrics_view.hpp
    admin/include/bulwark/cluster/rebuild_plan.hpp
    admin/include/bulwark/cluster/tree_view.hpp
    launcher/include/bulwark/cluster/launcher.hpp
    launcher/include/bulwark/cluster/ports.hpp
    cli/include/bulwark/cluster/commands.hpp
    cli/include/bulwark/command_line.hpp
  SOURCES
    admin/advice.cpp
    admin/cluster_config.cpp
    admin/cluster_contact.cpp
    admin/cluster_view.cpp
    admin/cluster_wait.cpp
    admin/control_client.cpp
    admin/control_server.cpp
    admin/events_view.cpp
    admin/health.cpp
    admin/log_ends.cpp
    admin/log_view.cpp
    admin/member_plan.cpp
    admin/members_view.cpp
    admin/metrics_view.cpp
    admin/node_disks.cpp
    admin/node_file.cpp
    admin/partition_view.cpp
    admin/rebuild_plan.cpp
    admin/state_transfer.cpp
    admin/backup_file.cpp
    admin/backup_source.cpp
    admin/backup_view.cpp
    admin/restore_request.cpp
    admin/storage_view.cpp
    admin/tree_view.cpp
    launcher/certificate_renewal.cpp
    launcher/launcher.cpp
    launcher/leader_watch.cpp
    launcher/node_end.cpp
    launcher/node_keeper.cpp
    launcher/ports.cpp
    cli/ask_command.cpp
    cli/certificate_command.cpp
    cli/client_tls_command.cpp
    cli/command_line.cpp
    cli/command_options.cpp
    cli/command_output.cpp
    cli/command_registry.cpp
    cli/compact_command.cpp
    cli/detached.cpp
    cli/down_command.cpp
    cli/drain_command.cpp
    cli/events_command.cpp
    cli/hash_command.cpp
    cli/help_command.cpp
    cli/help_text.cpp
    cli/invite_command.cpp
    cli/jobs_command.cpp
    cli/kill_command.cpp
    cli/leader_command.cpp
    cli/log_command.cpp
    cli/login_command.cpp
    cli/logs_command.cpp
    cli/member_command.cpp
    cli/members_command.cpp
    cli/metrics_command.cpp
    cli/node_requests.cpp
    cli/offline_node.cpp
    cli/outbox_command.cpp
    cli/page_command.cpp
    cli/partition_command.cpp
    cli/partitions_command.cpp
    cli/part_command.cpp
    cli/pause_command.cpp
    cli/ps_command.cpp
    cli/rebuild_command.cpp
    cli/reminders_command.cpp
    cli/remove_command.cpp
    cli/restart_command.cpp
    cli/resume_command.cpp
    cli/retire_command.cpp
    cli/rolling_restart_command.cpp
    cli/schedules_command.cpp
    cli/services_command.cpp
    cli/restore_options.cpp
    cli/snapshot_command.cpp
    cli/states_command.cpp
    cli/transactions_command.cpp
    cli/workflows_command.cpp
    cli/status_command.cpp
    cli/top_command.cpp
    cli/trace_command.cpp
    cli/tree_command.cpp
    cli/unclaimed_states.cpp
    cli/up_command.cpp
    cli/up_reporter.cpp
    cli/upgrade_command.cpp
    cli/version_command.cpp
    cli/voters_command.cpp)
# The exceptions parse their own command lines, and the program adds them to `application::commands`.
include(declare_commands)
bulwark_declare_commands(bulwark_cluster EXCEPT jobs keys outbox part reminders schedules states trace transactions workflows)
bulwark_library(command_line DEPENDS bulwark::cluster)

# The components of a node. apps/bulwark assembles them.
bulwark_library(platform COLD
  UNITY_GROUPS "^node/" "audit/|root_requests"
  DEPENDS bulwark::certificates bulwark::durable bulwark::supervision
  PRIVATE_DEPENDS ${internals} bulwark::cluster bulwark::rocks_engine CAF::io spdlog::spdlog tomlplusplus::tomlplusplus
  PCH <caf/all.hpp>
  HEADERS
    node/include/bulwark/node/application.hpp
    node/include/bulwark/node/application_log.hpp
    node/include/bulwark/node/application_metrics.hpp
    node/include/bulwark/node/event_ring.hpp
    node/include/bulwark/node/node_status.hpp
    node/include/bulwark/node/options.hpp
  SOURCES
    node/application.cpp
    node/application_metrics.cpp
    node/architecture.cpp
    node/audit/audit_actor.cpp
    node/audit/audit_entry.cpp
    node/audit/audit_machine.cpp
    node/branch_options.cpp
    node/crash_history.cpp
    node/memory_limits.cpp
    node/control.cpp
    node/control_socket.cpp
    node/end_cause.cpp
    node/enrollment_options.cpp
    node/event_ring.cpp
    node/events_json.cpp
    node/group_json.cpp
    node/logging.cpp
    node/members_json.cpp
    node/node_operations.cpp
    node/operation_table.cpp
    node/option_files.cpp
    node/options.cpp
    node/partition_options.cpp
    node/previous_crash.cpp
    node/process_end.cpp
    node/request_reports.cpp
    node/resource_watch.cpp
    node/root_requests.cpp
    node/state_operations.cpp
    node/status_json.cpp
    node/storage_operations.cpp
    node/storage_options.cpp
    enrollment/admin_listener.cpp
    enrollment/admin_requests.cpp
    enrollment/backup_transfer.cpp
    enrollment/client_tls.cpp
    enrollment/enrol.cpp
    enrollment/join.cpp
    enrollment/local_registry.cpp
    enrollment/membership_reconciler.cpp
    enrollment/peer_discovery.cpp
    enrollment/registry_machine.cpp
    dashboard/application_queries.cpp
    dashboard/cluster_report.cpp
    dashboard/monitor_port.cpp
    dashboard/node_report.cpp
    dashboard/page_routes.cpp
    dashboard/page_tokens.cpp
    dashboard/status_collector.cpp)

# Lets another program call a cluster. It has what HTTP clients and frontends share, and links no storage.
bulwark_library(client
  DEPENDS bulwark::supervision
  PRIVATE_DEPENDS ${internals} bulwark::net OpenSSL::SSL OpenSSL::Crypto ${ZLIB_LIBRARIES}
  PCH <caf/all.hpp>
  HEADERS
    frontends/client/include/bulwark/client.hpp
    frontends/include/bulwark/parts/http_client.hpp
    frontends/include/bulwark/parts/http_headers.hpp
  SOURCES
    frontends/client/call_retries.cpp
    frontends/client/cluster_client.cpp
    frontends/client/connection_pool.cpp
    frontends/client/gzip.cpp
    frontends/client/http_exchange.cpp
    frontends/client/node_rotation.cpp
    frontends/client/parsed_url.cpp
    frontends/client/response_rules.cpp
    frontends/client/route_request.cpp
    frontends/http_headers.cpp
    frontends/json_text.cpp
    frontends/routing/url_path.cpp
    frontends/unknown_fields.cpp
    frontends/url_text.cpp)

bulwark_library(parts
  UNITY_GROUPS "^parts/" "keys/" "external/" "schedules/|transaction_|workflow_" "client/|streams/" "endpoint|rest/|routing/" "logins/"
  DEPENDS bulwark::client bulwark::durable
  PRIVATE_DEPENDS ${internals} bulwark::cluster bulwark::platform bulwark::rocks_engine OpenSSL::SSL OpenSSL::Crypto spdlog::spdlog
    ${BULWARK_CCTZ_LIBRARY} ${BULWARK_SODIUM_LIBRARY}
  PCH <caf/all.hpp>
  HEADERS
    frontends/include/bulwark/parts/front_options.hpp
    frontends/include/bulwark/parts/http_front.hpp
    frontends/include/bulwark/parts/http_offer.hpp
    frontends/include/bulwark/parts/http_routes.hpp
    frontends/include/bulwark/parts/line_front.hpp
    frontends/include/bulwark/parts/rest.hpp
    frontends/include/bulwark/parts/rest_data.hpp
    frontends/include/bulwark/parts/rest_endpoint.hpp
    logins/include/bulwark/parts/jwt.hpp
    logins/include/bulwark/parts/passwords.hpp
    parts/include/bulwark/parts/durable_jobs.hpp
    parts/include/bulwark/parts/durable_workflows.hpp
    parts/include/bulwark/parts/external_program.hpp
    parts/include/bulwark/parts/isolated_service.hpp
    parts/include/bulwark/parts/call_policies.hpp
    parts/include/bulwark/parts/parts_from_options.hpp
    parts/include/bulwark/parts/schedule_options.hpp
    parts/include/bulwark/parts/schedules.hpp
    parts/include/bulwark/parts/service.hpp
    parts/include/bulwark/parts/transactions.hpp
  SOURCES
    frontends/answer_watch.cpp
    frontends/client_errors.cpp
    frontends/front_server.cpp
    frontends/http_front.cpp
    frontends/http_header.cpp
    frontends/http_offers.cpp
    frontends/http_routes.cpp
    frontends/http_spans.cpp
    frontends/line_front.cpp
    frontends/routing_connection.cpp
    frontends/sealed_responses.cpp
    frontends/simulated_front.cpp
    frontends/stored_responses.cpp
    frontends/cors.cpp
    frontends/openapi.cpp
    frontends/client/http_client.cpp
    frontends/rest/endpoint.cpp
    frontends/rest/events.cpp
    frontends/rest/field_binding.cpp
    frontends/rest/file_response.cpp
    frontends/rest/file_routes.cpp
    frontends/rest/multipart_reader.cpp
    frontends/rest/query_routes.cpp
    frontends/rest/static_files.cpp
    frontends/rest/tokens.cpp
    frontends/rest/typed_routes.cpp
    frontends/routing/call_parser.cpp
    frontends/routing/http_offer.cpp
    frontends/routing/offer_scopes.cpp
    frontends/routing/path_pattern.cpp
    frontends/routing/route_policy.cpp
    frontends/routing/route_table.cpp
    frontends/streams/event_stream.cpp
    frontends/streams/stream_hub.cpp
    frontends/streams/streamed_body.cpp
    frontends/streams/websocket_stream.cpp
    logins/jwt.cpp
    logins/key_refresh.cpp
    logins/key_source.cpp
    logins/passwords.cpp
    logins/signed_token.cpp
    logins/signing_keys.cpp
    logins/stored_hash.cpp
    parts/admin_service.cpp
    parts/external/external_program.cpp
    parts/external/json_lines_protocol.cpp
    parts/job_admin.cpp
    parts/key_admin.cpp
    parts/keys/data_admin.cpp
    parts/keys/key_export.cpp
    parts/keys/key_import.cpp
    parts/keys/keys_command.cpp
    parts/keys/value_from_json.cpp
    parts/outbox_admin.cpp
    parts/part_operations.cpp
    parts/parts_from_options.cpp
    parts/reminder_admin.cpp
    parts/schedules/cron.cpp
    parts/schedules/schedule_admin.cpp
    parts/schedules/schedule_plan.cpp
    parts/schedules/schedules.cpp
    parts/schedules/time_zones.cpp
    parts/stored_value_json.cpp
    parts/trace_export.cpp
    parts/transaction_admin.cpp
    parts/workflow_admin.cpp
    parts/workflow_json.cpp
    parts/workflow_routes.cpp)
target_include_directories(bulwark_parts SYSTEM PRIVATE "${BULWARK_SODIUM_HEADERS}")

# Continuous backups, and their commands. backups/README.md explains them.
bulwark_library(backups COLD
  UNITY_GROUPS "/store/" "/archive/" "/commands/"
  PRIVATE_DEPENDS ${internals} bulwark::cluster bulwark::parts bulwark::placement bulwark::platform bulwark::rocks_engine OpenSSL::SSL OpenSSL::Crypto
    spdlog::spdlog ${BULWARK_ZSTD_LIBRARY}
  PCH <caf/all.hpp>
  SOURCES
    backups/archive/archive_format.cpp
    backups/archive/archive_reader.cpp
    backups/archive/archive_survey.cpp
    backups/archive/archive_writer.cpp
    backups/archive/base_upload.cpp
    backups/archive/extraction.cpp
    backups/archive/log_shipper.cpp
    backups/archive/sealed_store.cpp
    backups/commands/archive_actions.cpp
    backups/commands/audit_command.cpp
    backups/commands/backup_settings_actions.cpp
    backups/commands/backups_command.cpp
    backups/commands/key_restore.cpp
    backups/commands/opened_archive.cpp
    backups/node/archiver.cpp
    backups/node/backup_operations.cpp
    backups/node/backup_state.cpp
    backups/node/node_backups.cpp
    backups/node/writer_thread.cpp
    backups/store/directory_store.cpp
    backups/store/s3_credentials.cpp
    backups/store/s3_signature.cpp
    backups/store/s3_store.cpp
    backups/store/secret_file.cpp)
target_include_directories(bulwark_backups SYSTEM PRIVATE "${BULWARK_ZSTD_HEADERS}")

set(web_folder "${CMAKE_CURRENT_SOURCE_DIR}/dashboard/web/src")
set(embedded "${CMAKE_CURRENT_BINARY_DIR}/page_files.cpp")
file(GLOB web_files CONFIGURE_DEPENDS "${web_folder}/*")
add_custom_command(OUTPUT "${embedded}"
  COMMAND ${CMAKE_COMMAND} -D "FROM=${web_folder}" -D "TO=${embedded}" -P "${PROJECT_SOURCE_DIR}/cmake/embed_page.cmake"
  DEPENDS ${web_files} "${PROJECT_SOURCE_DIR}/cmake/embed_page.cmake" VERBATIM)
set_source_files_properties("${embedded}" PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_sources(bulwark_platform PRIVATE "${embedded}")

foreach(target IN ITEMS bulwark_backups bulwark_parts)  # They use private parts of the tables.
  target_include_directories(${target} PRIVATE "${PROJECT_SOURCE_DIR}/consensus" "${PROJECT_SOURCE_DIR}/consensus/durable")
endforeach()
foreach(target IN ITEMS bulwark_cluster bulwark_platform)
  target_include_directories(${target} PRIVATE "${PROJECT_SOURCE_DIR}/consensus/durable")  # Both open the rows on disk.
  target_compile_definitions(${target} PRIVATE "BULWARK_VERSION=\"${PROJECT_VERSION}\"")
endforeach()
