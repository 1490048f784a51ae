# SPDX-License-Identifier: BSD-3-Clause
# The pure rules for spreading partitions over nodes. Its headers are private.
bulwark_library(placement COLD
  DEPENDS bulwark::consensus_core
  SOURCES balancing.cpp census.cpp control_machine.cpp move_watch.cpp partition_map.cpp placement_codec.cpp planner.cpp replica_steps.cpp)
target_include_directories(bulwark_placement PUBLIC "$<BUILD_INTERFACE:${PROJECT_SOURCE_DIR}/consensus>")
