# SPDX-License-Identifier: BSD-3-Clause
# Rows on disk; README.md explains them. The headers are private.
find_path(BULWARK_ROCKSDB_INCLUDE_DIR rocksdb/db.h)
find_library(BULWARK_ROCKSDB_LIBRARY rocksdb)
if(NOT BULWARK_ROCKSDB_INCLUDE_DIR OR NOT BULWARK_ROCKSDB_LIBRARY)
  message(STATUS "RocksDB (librocksdb-dev) was not found, so rows on disk and their tests are not built")
  return()
endif()

# Like the log store, this library does not use CAF.
bulwark_library(row_store
  UNITY_GROUPS "rocks_"
  DEPENDS bulwark::consensus_store bulwark::row_core
  PRIVATE_DEPENDS ${BULWARK_ROCKSDB_LIBRARY} Threads::Threads
  SOURCES
    checked_file.cpp
    merged_view.cpp
    pending_rows.cpp
    rocks_engine.cpp
    rocks_options.cpp
    row_directory.cpp
    row_engine.cpp
    row_import.cpp
    simulated_engine.cpp
    stored_rows.cpp)
target_include_directories(bulwark_row_store PUBLIC .. ../..)
target_include_directories(bulwark_row_store SYSTEM PRIVATE "${BULWARK_ROCKSDB_INCLUDE_DIR}")

bulwark_library(disk_keys
  DEPENDS bulwark::row_core
  SOURCES keys/copying_writer.cpp keys/disk_reader.cpp keys/disk_writer.cpp keys/row_names.cpp keys/row_values.cpp keys/timer_floors.cpp)

if(BULWARK_CORES_ONLY)
  return()
endif()
find_package(CAF REQUIRED COMPONENTS core)
find_package(spdlog REQUIRED)

bulwark_library(row_replica COLD
  DEPENDS bulwark::consensus bulwark::row_store
  PRIVATE_DEPENDS $<BUILD_INTERFACE:bulwark_posix> spdlog::spdlog
  PCH <caf/all.hpp>
  SOURCES actors/disk_calls.cpp actors/row_actor.cpp actors/row_machine.cpp actors/row_receiver.cpp actors/row_sender.cpp)
