# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(consensus_core_test LABELS fast
  DEPENDS bulwark::consensus_core
  SOURCES
    acceptor_test.cpp
    codec_test.cpp
    configuration_test.cpp
    election_test.cpp
    leader_test.cpp
    leases_test.cpp
    lost_vote_test.cpp
    reconfiguration_test.cpp
    requests_test.cpp
    seen_requests_test.cpp
    session_table_test.cpp
    staleness_test.cpp
    snapshot_test.cpp
    transfer_test.cpp
    understanding_test.cpp
    voucher_test.cpp
    quorums_test.cpp
    packet_test.cpp
    quiet_test.cpp
    append_pace_test.cpp
    named_machines_test.cpp
    gathering_test.cpp
    disks_test.cpp)
# The roster is a part of the core that its users never see.
target_include_directories(consensus_core_test PRIVATE "${PROJECT_SOURCE_DIR}/consensus/core/src")

bulwark_test(durable_core_test LABELS fast
  DEPENDS bulwark::consensus_core
  SOURCES job_board_simulation_test.cpp job_board_test.cpp key_table_simulation_test.cpp key_table_test.cpp migration_test.cpp attempt_limit_test.cpp transaction_cores_test.cpp)
