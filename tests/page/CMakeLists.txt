# SPDX-License-Identifier: BSD-3-Clause
# The page, its port and its types; `run` says what each needs.
foreach(part types model port browser)
  bulwark_script_test(page.${part} TIMEOUT 600 ENVIRONMENT BULWARK_BIN=$<TARGET_FILE_DIR:bulwark>
    COMMAND ${CMAKE_CURRENT_SOURCE_DIR}/run ${part})
endforeach()
