# SPDX-License-Identifier: BSD-3-Clause
find_package(Boost 1.81 REQUIRED)           # Asio, headers only
find_package(nlohmann_json 3.11 REQUIRED)
find_package(OpenSSL 3.0 REQUIRED)

bulwark_library(cluster COLD
  UNITY_GROUPS "^(control|launcher|remote)/"
  DEPENDS bulwark::actors_core $<BUILD_INTERFACE:Boost::headers>
  PRIVATE_DEPENDS
    bulwark::certificates bulwark::consensus_store bulwark::kv_core bulwark::supervision_core $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>
    OpenSSL::SSL OpenSSL::Crypto Threads::Threads
  HEADERS
    include/bulwark/cluster/checked_output.hpp
    include/bulwark/cluster/child_process.hpp
    include/bulwark/cluster/cluster_config.hpp
    include/bulwark/cluster/cluster_view.hpp
    include/bulwark/cluster/commands.hpp
    include/bulwark/cluster/control_client.hpp
    include/bulwark/cluster/control_server.hpp
    include/bulwark/cluster/control_socket.hpp
    include/bulwark/cluster/directory.hpp
    include/bulwark/cluster/directory_lock.hpp
    include/bulwark/cluster/events_view.hpp
    include/bulwark/cluster/failure.hpp
    include/bulwark/cluster/health.hpp
    include/bulwark/cluster/host_header.hpp
    include/bulwark/cluster/ignored_signal.hpp
    include/bulwark/cluster/launcher.hpp
    include/bulwark/cluster/launcher_link.hpp
    include/bulwark/cluster/line_queue.hpp
    include/bulwark/cluster/log_file.hpp
    include/bulwark/cluster/log_view.hpp
    include/bulwark/cluster/member_plan.hpp
    include/bulwark/cluster/members_view.hpp
    include/bulwark/cluster/metrics_view.hpp
    include/bulwark/cluster/output_relay.hpp
    include/bulwark/cluster/own_command.hpp
    include/bulwark/cluster/plain_text.hpp
    include/bulwark/cluster/port_locker.hpp
    include/bulwark/cluster/ports.hpp
    include/bulwark/cluster/program_name.hpp
    include/bulwark/cluster/rebuild_plan.hpp
    include/bulwark/cluster/table.hpp
    include/bulwark/cluster/tree_view.hpp
    include/bulwark/cluster/unique_fd.hpp
  SOURCES
    commands/ask_command.cpp
    commands/certificate_command.cpp
    commands/client_tls_command.cpp
    commands/commands.cpp
    commands/detached.cpp
    commands/events_command.cpp
    commands/growing_commands.cpp
    commands/hash_command.cpp
    commands/leader_command.cpp
    commands/logs_command.cpp
    commands/lone_node.cpp
    commands/member_command.cpp
    commands/member_plan.cpp
    commands/page_command.cpp
    commands/rebuild_command.cpp
    commands/rebuild_plan.cpp
    commands/remove_command.cpp
    commands/rolling_restart_command.cpp
    commands/snapshot_command.cpp
    commands/top_command.cpp
    commands/unclaimed_states.cpp
    commands/up_command.cpp
    commands/up_reporter.cpp
    control/control_client.cpp
    control/control_server.cpp
    directory/cluster_config.cpp
    directory/directory.cpp
    directory/directory_lock.cpp
    directory/node_disks.cpp
    directory/whole_file.cpp
    launcher/certificate_renewal.cpp
    launcher/child_process.cpp
    launcher/launcher.cpp
    launcher/launcher_link.cpp
    launcher/leader_watch.cpp
    launcher/node_end.cpp
    launcher/node_keeper.cpp
    launcher/port_locker.cpp
    launcher/ports.cpp
    output/checked_output.cpp
    output/line_queue.cpp
    output/log_file.cpp
    output/output_relay.cpp
    output/own_command.cpp
    output/plain_text.cpp
    output/program_name.cpp
    output/table.cpp
    output/terminal.cpp
    remote/cluster_contact.cpp
    remote/host_header.cpp
    remote/node_file.cpp
    remote/secure_line.cpp
    remote/state_transfer.cpp
    views/advice.cpp
    views/cluster_view.cpp
    views/events_view.cpp
    views/health.cpp
    views/log_view.cpp
    views/members_view.cpp
    views/metrics_view.cpp
    views/tree_view.cpp)
