# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(log_store_actor_test LABELS fast
  DEPENDS bulwark::consensus bulwark::testkit
  SOURCES log_on_full_disk_test.cpp log_store_actor_test.cpp log_store_snapshots_test.cpp
  PCH <caf/all.hpp>)
# The words for a full disk are made in a part that users never see.
target_include_directories(log_store_actor_test PRIVATE "${PROJECT_SOURCE_DIR}/consensus")

if(EXISTS "${PROJECT_SOURCE_DIR}/consensus/core/src/replica.cpp")
  bulwark_test(replica_actor_test LABELS fast
    DEPENDS bulwark::consensus bulwark::testkit
    SOURCES
      group_exchange_test.cpp
      lone_replica_test.cpp
      long_calls_test.cpp
      replica_actor_test.cpp
      replica_group.cpp
      replica_words_test.cpp
      snapshot_beside_traffic_test.cpp
      spare_member_test.cpp
      submit_several_test.cpp
      snapshot_restore_test.cpp
      snapshot_install_test.cpp
    PCH <caf/all.hpp>)
endif()

bulwark_test(replicated_test LABELS fast
  DEPENDS bulwark::checked_load bulwark::consensus bulwark::testkit
  SOURCES
    earlier_release_test.cpp
    forms_speaker_test.cpp
    message_fields_test.cpp
    replicated_front_test.cpp
    replicated_machine_test.cpp
    replicated_recovery_store_test.cpp
    replicated_test.cpp
    replicated_versions_test.cpp
    rolling_versions_test.cpp
  PCH <caf/all.hpp>)
bulwark_test_paths(replicated_test
  EARLIER_DATA "${CMAKE_CURRENT_SOURCE_DIR}/earlier_release.tar.gz")

bulwark_test(group_host_test LABELS fast
  DEPENDS bulwark::checked_load bulwark::consensus bulwark::testkit
  SOURCES group_host_test.cpp quiet_groups_test.cpp lone_group_host_test.cpp
  PCH <caf/all.hpp>)

bulwark_test(membership_actor_test LABELS fast
  DEPENDS bulwark::consensus bulwark::testkit
  SOURCES
    member_board_test.cpp
    membership_actor_test.cpp
    group_speaker_test.cpp
    leader_watch_test.cpp
    own_watch_test.cpp
    voter_keeper_actor_test.cpp
  PCH <caf/all.hpp>)
