# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(supervision_unit_test LABELS fast
  DEPENDS bulwark::supervision_core
  SOURCES
    child_policies_test.cpp
    child_specs_test.cpp
    dynamic_children_test.cpp
    orphans_test.cpp
    pool_test.cpp
    recovery_points_test.cpp
    restart_accounts_test.cpp
    restart_budget_test.cpp
    restart_limits_test.cpp
    restart_plan_test.cpp
    restart_table_test.cpp
    significant_test.cpp
    supervision_model_test.cpp
    event_queue_test.cpp
    first_starts_test.cpp
    storm_filter_test.cpp
    json_text_test.cpp
    restart_rate_test.cpp
    pool_plan_test.cpp
    pool_plan_model_test.cpp
    child_deadlines_test.cpp)

bulwark_test(failure_detector_test LABELS fast
  DEPENDS bulwark::supervision_core
  SOURCES anomaly_tracker_test.cpp failure_detector_test.cpp phi_detector_test.cpp node_condition_test.cpp
    mailbox_age_test.cpp probation_test.cpp watched_peers_test.cpp)

bulwark_test(membership_test LABELS fast
  DEPENDS bulwark::supervision_core
  SOURCES
    leader_vantage_test.cpp
    membership_test.cpp
    membership_model_test.cpp
    membership_saved_test.cpp
    observer_ring_test.cpp
    placement_runner_test.cpp
    placement_test.cpp
    registry_lease_test.cpp
    registry_model_test.cpp
    registry_test.cpp
    registry_watch_test.cpp
    service_claims_test.cpp
    service_lookup_test.cpp
    services_model_test.cpp
    suspicion_test.cpp
    placement_word_test.cpp
    voter_keeper_test.cpp
    node_register_test.cpp
    watch_list_test.cpp
    service_fences_test.cpp
    load_report_test.cpp
    fenced_requests_test.cpp)
