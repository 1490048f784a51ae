# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(storage_test LABELS fast ON_DISK
  DEPENDS bulwark::consensus_store
  SOURCES
    crc32c_test.cpp
    data_directory_test.cpp
    erased_groups_test.cpp
    file_log_damage_test.cpp
    file_log_faults_test.cpp
    file_log_store_test.cpp
    full_disk_test.cpp
    groups_at_rest_test.cpp
    log_inspector_test.cpp
    log_purge_test.cpp
    memory_log_store_test.cpp
    overwritten_file_test.cpp
    record_codec_test.cpp
    reused_segments_test.cpp
    saved_state_test.cpp
    simulated_disk.cpp
    snapshot_store_test.cpp
    shared_log_store_test.cpp
    snapshot_faults_test.cpp
    snapshot_writer_test.cpp
    spent_segments_test.cpp)
target_include_directories(storage_test PRIVATE "${PROJECT_SOURCE_DIR}/consensus")
