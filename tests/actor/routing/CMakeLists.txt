# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(routing_actor_test LABELS fast
  DEPENDS bulwark::testkit
  SOURCES
    remote_gate_test.cpp
    router_acknowledged_test.cpp
    router_bounds_test.cpp
    router_choices_test.cpp
    router_counts_test.cpp
    router_fan_out_test.cpp
    router_orders_test.cpp
    router_references_test.cpp
    router_refusals_test.cpp
    router_row_test.cpp
    router_schedules_test.cpp
    routed_child_test.cpp
    router_watch_test.cpp
    router_matchers_test.cpp
    service_fence_test.cpp
    sized_pool_test.cpp
    shrinking_pool_test.cpp
    router_tally_test.cpp
    router_latency_test.cpp
    turnstile_test.cpp
  PCH <caf/all.hpp>)
# What senders pass by is no public header.
target_include_directories(routing_actor_test PRIVATE "${PROJECT_SOURCE_DIR}/actors")

find_package(CAF REQUIRED COMPONENTS core io)
bulwark_test(routing_remote_test
  DEPENDS bulwark::testkit CAF::io
  SOURCES remote_worker_test.cpp
  PCH <caf/all.hpp>)
