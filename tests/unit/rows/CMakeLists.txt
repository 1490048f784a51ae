# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(rows_test LABELS fast TIMEOUT 300
  DEPENDS bulwark::disk_keys bulwark::row_store
  SOURCES ../storage/simulated_disk.cpp disk_keys_test.cpp engine_contract_test.cpp replica_rows_test.cpp row_export_test.cpp)
target_include_directories(rows_test PRIVATE ../storage)
