# SPDX-License-Identifier: BSD-3-Clause
add_subdirectory(core)
add_subdirectory(durable/core)
add_subdirectory(placement)
find_package(Threads REQUIRED)

# The log and the rows on disk know nothing of CAF, so that they are tested like the cores, also by the thread sanitizer.
bulwark_library(consensus_store
  UNITY_GROUPS "^durable/"
  DEPENDS bulwark::consensus_core
  PRIVATE_DEPENDS $<BUILD_INTERFACE:bulwark_posix> Threads::Threads
  HEADERS
    include/bulwark/consensus/crc32c.hpp
    include/bulwark/consensus/data_directory.hpp
    include/bulwark/consensus/file_layer.hpp
    include/bulwark/consensus/file_log_store.hpp
    include/bulwark/consensus/log_inspector.hpp
    include/bulwark/consensus/log_store.hpp
    include/bulwark/consensus/memory_log_store.hpp
    include/bulwark/consensus/record_codec.hpp
    include/bulwark/consensus/saved_state.hpp
    include/bulwark/consensus/shared_log_store.hpp
    include/bulwark/consensus/sync_times.hpp
  SOURCES
    log/checked_text.cpp
    log/crc32c.cpp
    log/data_directory.cpp
    log/disk_identity_store.cpp
    log/file_layer.cpp
    log/file_log_store.cpp
    log/history_file.cpp
    log/log_files.cpp
    log/log_inspector.cpp
    log/memory_log_store.cpp
    log/overwritten_file.cpp
    log/record_codec.cpp
    log/sector_checksums.cpp
    log/segment_cleaning.cpp
    log/segment_format.cpp
    log/segment_preparer.cpp
    log/segment_writer.cpp
    log/shared_log_store.cpp
    log/snapshots/saved_state.cpp
    log/snapshots/snapshot_file_writer.cpp
    log/snapshots/snapshot_files.cpp
    log/snapshots/snapshot_format.cpp
    durable/core/rows/backup_frames.cpp
    durable/core/rows/change_set.cpp
    durable/core/rows/row_export.cpp
    durable/core/rows/row_pages.cpp
    durable/storage/checked_file.cpp
    durable/storage/merged_view.cpp
    durable/storage/pending_rows.cpp
    durable/storage/row_directory.cpp
    durable/storage/row_clone.cpp
    durable/storage/row_engine.cpp
    durable/storage/row_import.cpp
    durable/storage/simulated_engine.cpp
    durable/storage/stored_rows.cpp
    durable/storage/jobs/stored_jobs.cpp
    durable/storage/keys/copying_writer.cpp
    durable/storage/keys/disk_pages.cpp
    durable/storage/keys/disk_reader.cpp
    durable/storage/keys/disk_writer.cpp
    durable/storage/keys/row_names.cpp
    durable/storage/keys/row_values.cpp
    durable/storage/keys/shard_split.cpp
    durable/storage/keys/stored_table.cpp
    durable/storage/keys/table_merger.cpp
    durable/storage/keys/timer_floors.cpp)
target_include_directories(bulwark_consensus_store PRIVATE durable)

add_subdirectory(durable/storage)

if(BULWARK_CORES_ONLY)
  return()
endif()
find_package(CAF REQUIRED COMPONENTS core)
find_package(spdlog REQUIRED)

bulwark_library(consensus
  UNITY_GROUPS "^(log|replica)/|group_exchange" "^replicated/"
  DEPENDS bulwark::consensus_store bulwark::supervision CAF::core
  PRIVATE_DEPENDS $<BUILD_INTERFACE:bulwark_posix> spdlog::spdlog
  HEADERS
    include/bulwark/consensus/application_option.hpp
    include/bulwark/consensus/application_part.hpp
    include/bulwark/consensus/cluster_node.hpp
    include/bulwark/consensus/group_exchange.hpp
    include/bulwark/consensus/group_host.hpp
    include/bulwark/consensus/group_machine.hpp
    include/bulwark/consensus/group_member.hpp
    include/bulwark/consensus/group_speaker.hpp
    include/bulwark/consensus/log_store_actor.hpp
    include/bulwark/consensus/member_board.hpp
    include/bulwark/consensus/membership_actor.hpp
    include/bulwark/consensus/messages.hpp
    include/bulwark/consensus/node_branches.hpp
    include/bulwark/consensus/own_status.hpp
    include/bulwark/consensus/own_watch.hpp
    include/bulwark/consensus/replica_actor.hpp
    include/bulwark/consensus/replicated.hpp
    include/bulwark/consensus/replicated_error.hpp
    include/bulwark/consensus/replicated_forms.hpp
    include/bulwark/consensus/replicated_front.hpp
    include/bulwark/consensus/replicated_machine.hpp
    include/bulwark/consensus/replicated_payloads.hpp
    include/bulwark/consensus/replicated_recovery_store.hpp
    include/bulwark/consensus/submit_several.hpp
    include/bulwark/consensus/unreplicated.hpp
    include/bulwark/consensus/voter_keeper_actor.hpp
  SOURCES
    groups/group_exchange.cpp
    groups/group_host.cpp
    groups/group_table.cpp
    log/disk_watch.cpp
    log/log_store_actor.cpp
    log/snapshots/snapshot_manager.cpp
    log/snapshots/snapshot_writer_actor.cpp
    membership/group_machine.cpp
    membership/group_speaker.cpp
    membership/member_board.cpp
    membership/membership_actor.cpp
    membership/vantage_actor.cpp
    membership/voter_keeper_actor.cpp
    node/application_part.cpp
    node/cluster_node.cpp
    node/cluster_version.cpp
    node/group_member.cpp
    node/identity_guard.cpp
    node/member_children.cpp
    node/node_assembly.cpp
    node/node_branches.cpp
    node/node_upgrade.cpp
    node/own_status.cpp
    node/own_watch.cpp
    replica/apply_queue.cpp
    replica/disk_notes.cpp
    replica/machine_work.cpp
    replica/messages.cpp
    replica/node_health.cpp
    replica/packet_inbox.cpp
    replica/replica_actor.cpp
    replica/report.cpp
    replica/snapshot_work.cpp
    replica/state_askers.cpp
    replica/vote_warning.cpp
    replicated/replicated.cpp
    replicated/replicated_agreement.cpp
    replicated/replicated_forms.cpp
    replicated/replicated_front.cpp
    replicated/replicated_machine.cpp
    replicated/replicated_payloads.cpp
    replicated/replicated_recovery_store.cpp
    replicated/replicated_snapshot.cpp
    replicated/schema_negotiator.cpp
  PCH <caf/all.hpp>)

add_subdirectory(durable)
