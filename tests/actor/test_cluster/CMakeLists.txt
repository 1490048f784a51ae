# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(test_cluster_test LABELS fast TIMEOUT 900
  DEPENDS bulwark::test_cluster
  SOURCES classic_bugs_test.cpp explore_test.cpp faults_test.cpp history_test.cpp misuse_test.cpp operations_test.cpp placement_test.cpp
  PCH <caf/all.hpp>)
