# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(cluster_matchers_test LABELS fast
  DEPENDS bulwark::testkit
  SOURCES ends_and_delays_test.cpp cluster_matchers_test.cpp
  PCH <caf/all.hpp>)
