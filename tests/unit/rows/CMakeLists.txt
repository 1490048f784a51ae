# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(rows_test LABELS fast TIMEOUT 300
  DEPENDS bulwark::rocks_engine
  SOURCES ../storage/simulated_disk.cpp disk_keys_test.cpp engine_contract_test.cpp replica_rows_test.cpp row_export_test.cpp
    stored_table_test.cpp)
target_include_directories(rows_test PRIVATE ../storage "${PROJECT_SOURCE_DIR}/consensus" "${PROJECT_SOURCE_DIR}/consensus/durable")
