# SPDX-License-Identifier: BSD-3-Clause
# The pure parts of rows on disk. The headers are private.
bulwark_library(row_core
  DEPENDS bulwark::consensus_core
  SOURCES change_set.cpp reserved_rows.cpp row_export.cpp row_pages.cpp)
target_include_directories(bulwark_row_core PUBLIC ../..)
