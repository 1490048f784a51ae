# SPDX-License-Identifier: BSD-3-Clause
# This library is internal and is not installed; see README.md in this folder.
add_library(bulwark_placement STATIC EXCLUDE_FROM_ALL balancing.cpp partition_map.cpp planner.cpp replica_steps.cpp)
target_include_directories(bulwark_placement PUBLIC ..)
target_link_libraries(bulwark_placement PUBLIC bulwark::consensus_core)
