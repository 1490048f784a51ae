# SPDX-License-Identifier: BSD-3-Clause
# Jobs, keyed services and fronts of real nodes, spoken to from another language.
set(programs PARTS=$<TARGET_FILE:bulwark-parts> EXAMPLE_JOBS=$<TARGET_FILE:example_jobs>)
bulwark_unittest_cases(parts.under_faults under_faults.py TIMEOUT 600 ENVIRONMENT ${programs})
foreach(script fronts jobs_example)
  bulwark_script_test(parts.${script} TIMEOUT 600 ENVIRONMENT ${programs} COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py)
endforeach()
bulwark_tests_need(bulwark-parts)
