# SPDX-License-Identifier: BSD-3-Clause
# Finds the cryptography library libsodium, which has no package file. Sets BULWARK_SODIUM_HEADERS and BULWARK_SODIUM_LIBRARY.
find_path(BULWARK_SODIUM_HEADERS sodium.h)
find_library(BULWARK_SODIUM_LIBRARY sodium)

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(BulwarkSodium REQUIRED_VARS BULWARK_SODIUM_LIBRARY BULWARK_SODIUM_HEADERS
  REASON_FAILURE_MESSAGE "Debian has it in libsodium-dev.")
