# SPDX-License-Identifier: BSD-3-Clause
# Tests of the dashboard, its port and its types, and of the market example. `run` checks what each test needs.
foreach(part types model port browser market openapi)
  bulwark_script_test(page.${part} TIMEOUT 600 ENVIRONMENT BULWARK_BIN=$<TARGET_FILE_DIR:bulwark>
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${part})
endforeach()
# It starts first. Later, so many slots are never free at once, and it would run alone at the end.
set_tests_properties(page.browser PROPERTIES PROCESSORS 5 COST 1000)
