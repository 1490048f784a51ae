# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(key_data_test LABELS fast TIMEOUT 3000
  SLOW_CASES *against_sqlite*
  DEPENDS bulwark::test_cluster bulwark::placement
  SOURCES changes_test.cpp collections_test.cpp export_test.cpp queries_test.cpp unique_values_test.cpp workflow_tags_test.cpp
  PCH <caf/all.hpp>)
bulwark_use_jemalloc(key_data_test)
target_include_directories(key_data_test PRIVATE "${PROJECT_SOURCE_DIR}/consensus/durable" "${PROJECT_SOURCE_DIR}/apps/platform")

find_package(SQLite3 QUIET)
if(SQLite3_FOUND)
  target_sources(key_data_test PRIVATE against_sqlite_test.cpp)
  target_link_libraries(key_data_test PRIVATE SQLite3::SQLite3)
endif()
