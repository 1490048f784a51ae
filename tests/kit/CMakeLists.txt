# SPDX-License-Identifier: BSD-3-Clause
bulwark_library(testkit COLD
  DEPENDS bulwark::actors bulwark::supervision GTest::gmock
  HEADERS
    include/bulwark/testkit/cluster_matchers.hpp
    include/bulwark/testkit/deterministic_system.hpp
    include/bulwark/testkit/enum_names.hpp
    include/bulwark/testkit/event_recorder.hpp
    include/bulwark/testkit/eventually.hpp
    include/bulwark/testkit/expected_events.hpp
    include/bulwark/testkit/manual_scheduler.hpp
    include/bulwark/testkit/matchers.hpp
    include/bulwark/testkit/observed_tree.hpp
    include/bulwark/testkit/probe.hpp
    include/bulwark/testkit/reply.hpp
    include/bulwark/testkit/router_matchers.hpp
    include/bulwark/testkit/slow_child.hpp
    include/bulwark/testkit/started.hpp
    include/bulwark/testkit/witness.hpp
  SOURCES
    src/deterministic_system.cpp
    src/event_recorder.cpp
    src/matchers.cpp
    src/observed_tree.cpp
    src/probe.cpp
    src/cluster_matchers.cpp
    src/router_matchers.cpp
    src/slow_child.cpp
    src/tree_inspection.cpp
    src/witness.cpp
    src/group_matchers.cpp)
if(BULWARK_CAF_FOUND STREQUAL "0.17")
  target_sources(bulwark_testkit PRIVATE src/caf_0_17/manual_scheduler.cpp)
else()
  target_sources(bulwark_testkit PRIVATE src/caf_1/manual_scheduler.cpp)
endif()
# What looks at a supervisor without asking it is no public thing.
target_include_directories(bulwark_testkit PRIVATE "${PROJECT_SOURCE_DIR}/supervision")

if(TARGET bulwark_assembly)
  add_subdirectory(cluster)
endif()
