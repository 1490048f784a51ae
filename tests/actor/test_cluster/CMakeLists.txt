# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(test_cluster_test LABELS fast TIMEOUT 900 NO_SUPPRESSED_LEAKS
  SLOW_CASES *classic_bugs* *gives_one_trace *is_shrunk* *under_random_faults *planned_restarts* *power_cuts* *.may_be_long
  DEPENDS bulwark::test_cluster
  SOURCES classic_bugs_test.cpp explore_test.cpp faults_test.cpp history_test.cpp misuse_test.cpp operations_test.cpp placement_test.cpp
  PCH <caf/all.hpp>)
