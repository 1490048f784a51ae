# SPDX-License-Identifier: BSD-3-Clause
# Tests with common Redis clients, each in its own process. Clients that are not installed are reported and skipped.
foreach(script pipelines documented_examples)
  bulwark_script_test(clients.${script}
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py --program $<TARGET_FILE:bulwark>)
endforeach()
