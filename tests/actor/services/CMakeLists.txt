# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(services_test LABELS fast TIMEOUT 300
  DEPENDS bulwark::checked_load bulwark::consensus bulwark::testkit
  SOURCES
    cluster_router_test.cpp
    distributed_child_test.cpp
    services_bounds_test.cpp
    services_test.cpp
    cluster_heartbeats_test.cpp
    cluster_leadership_test.cpp
    cluster_voters_test.cpp
    cluster_options_test.cpp
    cluster_rings_test.cpp
    fenced_services_test.cpp
    refused_nodes_test.cpp
    told_loads_test.cpp
  PCH <caf/all.hpp>)

bulwark_test(virtual_services_test LABELS fast
  DEPENDS bulwark::testkit
  SOURCES
    distributed_forgotten_test.cpp
    distributed_keeper_test.cpp
    distributed_lease_test.cpp
    distributed_overlap_test.cpp
    services_gates_test.cpp
    services_names_test.cpp
    published_children_test.cpp
    services_loads_test.cpp
    services_anomalies_test.cpp
    services_fences_test.cpp
    services_asked_again_test.cpp
    services_users_test.cpp
  PCH <caf/all.hpp>)
# What outlives an actor of the services is no public thing.
foreach(test IN ITEMS services_test virtual_services_test)
  target_include_directories(${test} PRIVATE "${PROJECT_SOURCE_DIR}/supervision")
endforeach()
