# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(scheduler_test LABELS fast
  DEPENDS bulwark::testkit
  SOURCES blocking_children_test.cpp node_clock_test.cpp node_scheduler_test.cpp own_turn_test.cpp
  PCH <caf/all.hpp>)
