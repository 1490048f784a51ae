# SPDX-License-Identifier: BSD-3-Clause
find_package(spdlog REQUIRED)
bulwark_test(supervision_actor_test LABELS fast
  DEPENDS bulwark::testkit spdlog::spdlog
  SOURCES
    arguments_test.cpp
    blocking_starts_test.cpp
    ends_test.cpp
    error_names_test.cpp
    failure_rules_test.cpp
    first_starts_actor_test.cpp
    hooks_test.cpp
    mail_test.cpp
    object_bytes_test.cpp
    orders_test.cpp
    orphans_test.cpp
    policies_test.cpp
    pools_test.cpp
    questions_test.cpp
    recovery_store_test.cpp
    recovery_test.cpp
    references_test.cpp
    router_test.cpp
    schedules_test.cpp
    service_actor_test.cpp
    stable_ref_test.cpp
    supervisor_test.cpp
    testkit_test.cpp
    events_test.cpp
    temporary_children_test.cpp
    tree_test.cpp
    unfit_messages_test.cpp
    restart_rate_actor_test.cpp
    recovery_store_sync_test.cpp
  PCH <caf/all.hpp>)

find_package(CAF REQUIRED COMPONENTS core io)
bulwark_test(supervision_remote_test
  DEPENDS bulwark::testkit CAF::io
  SOURCES remote_child_test.cpp
  PCH <caf/all.hpp>)
