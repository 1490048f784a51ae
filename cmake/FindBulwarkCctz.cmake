# SPDX-License-Identifier: BSD-3-Clause
# Finds the time zone library cctz, for which Debian has no package file. Sets BULWARK_CCTZ_HEADERS and BULWARK_CCTZ_LIBRARY.
find_path(BULWARK_CCTZ_HEADERS cctz/time_zone.h)
find_library(BULWARK_CCTZ_LIBRARY cctz)

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(BulwarkCctz REQUIRED_VARS BULWARK_CCTZ_LIBRARY BULWARK_CCTZ_HEADERS
  REASON_FAILURE_MESSAGE "Debian has it in libcctz-dev.")
