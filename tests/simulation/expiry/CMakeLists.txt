# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(expiry_simulation_test TIMEOUT 300
  DEPENDS bulwark_simulated_group bulwark::kv_core
  SOURCES expiry_simulation_test.cpp expiry_world.cpp time_checker.cpp watched_store.cpp)
bulwark_test(log_clock_test LABELS fast DEPENDS bulwark::kv_core SOURCES log_clock_test.cpp)
