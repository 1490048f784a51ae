# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(fleet_test TIMEOUT 600
  DEPENDS example_fleet_application bulwark::test_cluster
  SOURCES fleet_test.cpp
  PCH <caf/all.hpp>)
