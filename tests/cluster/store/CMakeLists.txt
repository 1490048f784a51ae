# SPDX-License-Identifier: BSD-3-Clause
# Locks, caches, passwords and TLS on real nodes under faults, with redis-py as the client.
foreach(script locks finding_the_way messages tools who_gets_in client_tls full_stores long_commands upgrade)
  add_test(NAME store.${script} COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py)
  set_tests_properties(store.${script} PROPERTIES LABELS cluster TIMEOUT 300 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT "PYTHONDONTWRITEBYTECODE=1;PYTHONPATH=${CMAKE_CURRENT_SOURCE_DIR}/../parts;BULWARK=$<TARGET_FILE:bulwark>;CLOCK_SHIM=$<TARGET_FILE:bulwark_clock_shim>")
endforeach()
