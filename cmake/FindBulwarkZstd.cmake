# SPDX-License-Identifier: BSD-3-Clause
# Finds the compression library zstd, whose package file differs between releases. Sets BULWARK_ZSTD_HEADERS and BULWARK_ZSTD_LIBRARY.
find_path(BULWARK_ZSTD_HEADERS zstd.h)
find_library(BULWARK_ZSTD_LIBRARY zstd)

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(BulwarkZstd REQUIRED_VARS BULWARK_ZSTD_LIBRARY BULWARK_ZSTD_HEADERS
  REASON_FAILURE_MESSAGE "Debian has it in libzstd-dev.")
