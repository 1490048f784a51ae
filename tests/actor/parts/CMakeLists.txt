# SPDX-License-Identifier: BSD-3-Clause
find_package(spdlog REQUIRED)
bulwark_test(parts_test LABELS fast
  DEPENDS bulwark::parts bulwark::testkit bulwark_posix spdlog::spdlog
  SOURCES application_test.cpp http_routes_test.cpp jobs_test.cpp keyed_rollback_test.cpp keyed_test.cpp
    http_idempotency_test.cpp key_host_test.cpp keyed_accounts_test.cpp large_state_test.cpp schema_changes_test.cpp
  PCH <caf/all.hpp>)
target_include_directories(parts_test PRIVATE "${PROJECT_SOURCE_DIR}/apps/platform" "${PROJECT_SOURCE_DIR}/consensus"
  "${PROJECT_SOURCE_DIR}/consensus/durable")
