# SPDX-License-Identifier: BSD-3-Clause
# The page, its port and its types; `run` says what each needs.
foreach(part types model port browser)
  add_test(NAME page.${part} COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${part})
  set_tests_properties(page.${part} PROPERTIES LABELS cluster TIMEOUT 600 RUN_SERIAL ON SKIP_RETURN_CODE 77
    ENVIRONMENT "BULWARK_BIN=$<TARGET_FILE_DIR:bulwark>")
endforeach()
