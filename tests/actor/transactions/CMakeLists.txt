# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(transactions_test LABELS fast TIMEOUT 1800
  SLOW_CASES *_faults* *_kills* *deploys_add* *a_slow_branch* *missing_handler* *expire* *stay_off* */1 *clocks.* */stopped_workflows.*
  DEPENDS bulwark::test_cluster bulwark_platform_internals
  SOURCES clocks_test.cpp cron_test.cpp schedules_test.cpp transaction_faults_test.cpp transactions_test.cpp workflow_endings_test.cpp
    workflow_faults_test.cpp workflows_test.cpp
  PCH <caf/all.hpp>)

bulwark_test(guarantees_test LABELS fast TIMEOUT 1800
  SLOW_CASES */1 */crashing_handlers.* *_limits.* *_faults* *thousands* *a_long_step*
  DEPENDS bulwark::test_cluster bulwark_platform_internals
  SOURCES crashing_handlers_test.cpp fast_paths_test.cpp journal_tail_test.cpp keyed_guarantees_test.cpp limits_test.cpp unfinalized_test.cpp
    workflow_control_test.cpp workflow_resumption_test.cpp workflow_waiting_test.cpp
  PCH <caf/all.hpp>)
target_include_directories(guarantees_test PRIVATE "${PROJECT_SOURCE_DIR}/consensus/durable")

# Simulated clusters spend much of their time in the allocator.
bulwark_use_jemalloc(transactions_test)
bulwark_use_jemalloc(guarantees_test)
