# SPDX-License-Identifier: BSD-3-Clause
# The engine for rows on disk; README.md explains them. It is a library of its own, so that only programs link RocksDB.
find_package(BulwarkRocksDB QUIET)
if(NOT BulwarkRocksDB_FOUND)
  return()
endif()

bulwark_library(rocks_engine COLD
  DEPENDS bulwark::consensus_store
  PRIVATE_DEPENDS ${BULWARK_ROCKSDB_LIBRARY} Threads::Threads
  SOURCES rocks_engine.cpp rocks_options.cpp)
target_include_directories(bulwark_rocks_engine PRIVATE .. ../..)
target_include_directories(bulwark_rocks_engine SYSTEM PRIVATE "${BULWARK_ROCKSDB_HEADERS}")
if(NOT BULWARK_BUILD_APPS)
  set_target_properties(bulwark_rocks_engine PROPERTIES EXCLUDE_FROM_ALL ON)
endif()
