# SPDX-License-Identifier: BSD-3-Clause
# Clients as people have them, in processes of their own. What this machine lacks is left out, and said.
foreach(script pipelines documented_examples)
  bulwark_script_test(clients.${script}
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py --program $<TARGET_FILE:bulwark>)
endforeach()
