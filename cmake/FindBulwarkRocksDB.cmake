# SPDX-License-Identifier: BSD-3-Clause
# Finds RocksDB without its package file, which also asks for the libraries of the static build. Sets BULWARK_ROCKSDB_HEADERS and
# BULWARK_ROCKSDB_LIBRARY.
find_path(BULWARK_ROCKSDB_HEADERS rocksdb/db.h)
find_library(BULWARK_ROCKSDB_LIBRARY rocksdb)

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(BulwarkRocksDB REQUIRED_VARS BULWARK_ROCKSDB_LIBRARY BULWARK_ROCKSDB_HEADERS
  REASON_FAILURE_MESSAGE "Debian has it in librocksdb-dev.")
