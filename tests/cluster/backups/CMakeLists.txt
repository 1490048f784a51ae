# SPDX-License-Identifier: BSD-3-Clause
# Continuous backups, restores and the audit log of real nodes.
foreach(script archives restores s3 several_machines)
  bulwark_unittest_cases(backups.${script} ${script}.py TIMEOUT 900 SLOTS 2
    ENVIRONMENT BULWARK=$<TARGET_FILE:bulwark> BANK=$<TARGET_FILE:bank_nodes> LEDGER=$<TARGET_FILE:example_ledger>
      NOTES=$<TARGET_FILE:bulwark-notes> DEPLOY_APP=$<TARGET_FILE:deploy_app>
      "PYTHONPATH=${PROJECT_SOURCE_DIR}/tests/cluster/parts:${PROJECT_SOURCE_DIR}/tests/cluster/growing")
endforeach()
