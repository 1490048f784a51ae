# SPDX-License-Identifier: BSD-3-Clause
# Clusters that machines join and leave, each machine in a network namespace.
foreach(script coming_and_going interrupted refusals from_afar)
  add_test(NAME growing.${script} COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py)
  set_tests_properties(growing.${script} PROPERTIES LABELS cluster TIMEOUT 600 RUN_SERIAL ON
    ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1;PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/../parts;BULWARK=$<TARGET_FILE:bulwark>;PARTS=$<TARGET_FILE:bulwark-parts>")
endforeach()
