# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(backups_test LABELS fast TIMEOUT 3000
  SLOW_CASES *archive_faults*
  DEPENDS bulwark::test_cluster bulwark::backups bulwark::placement bulwark_platform_internals
  SOURCES archive_test.cpp audit_test.cpp continuous_backups_test.cpp
  PCH <caf/all.hpp>)
bulwark_use_jemalloc(backups_test)
target_include_directories(backups_test PRIVATE .. "${PROJECT_SOURCE_DIR}/consensus/durable")
