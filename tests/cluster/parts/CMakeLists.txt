# SPDX-License-Identifier: BSD-3-Clause
# Jobs, keyed services and fronts of real nodes, spoken to from another language.
foreach(script under_faults fronts jobs_example)
  add_test(NAME parts.${script} COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py)
  set_tests_properties(parts.${script} PROPERTIES LABELS cluster TIMEOUT 600 RUN_SERIAL ON
    ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1;PARTS=$<TARGET_FILE:bulwark-parts>;EXAMPLE_JOBS=$<TARGET_FILE:example_jobs>")
endforeach()
