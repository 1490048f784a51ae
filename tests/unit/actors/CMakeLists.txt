# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(actors_unit_test LABELS fast
  DEPENDS bulwark::actors_core
  SOURCES
    backoff_test.cpp
    cluster_clock_test.cpp
    complaint_log_test.cpp
    event_test.cpp
    flow_control_test.cpp
    mail_policy_test.cpp
    object_form_test.cpp
    routing_health_test.cpp
    routing_model_test.cpp
    routing_policy_test.cpp
    routing_queues_test.cpp
    routing_table_test.cpp
    policy_cores_test.cpp
    pool_size_test.cpp
    pool_size_queue_test.cpp
    thread_budget_test.cpp
    vain_attempts_test.cpp
    outage_log_test.cpp)

# From its sources, which need no CAF: so it is built for the thread sanitizer, too.
set(runtime "${PROJECT_SOURCE_DIR}/actors/runtime")
bulwark_test(worker_pool_test LABELS fast
  DEPENDS bulwark::actors_core Threads::Threads
  SOURCES worker_pool_test.cpp "${runtime}/worker_pool.cpp" "${runtime}/worker_pool_monitor.cpp")
target_include_directories(worker_pool_test PRIVATE "${runtime}" "${PROJECT_SOURCE_DIR}/actors/include")

if(NOT BULWARK_CORES_ONLY)
  find_package(OpenSSL 3.0 REQUIRED)
  bulwark_test(certificates_test LABELS fast
    DEPENDS bulwark::certificates OpenSSL::Crypto
    SOURCES certificates_test.cpp)
  target_include_directories(certificates_test PRIVATE "${PROJECT_SOURCE_DIR}/actors")
endif()
