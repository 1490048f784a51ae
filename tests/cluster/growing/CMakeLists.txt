# SPDX-License-Identifier: BSD-3-Clause
# Clusters that machines join and leave, each machine in a network namespace.
foreach(script coming_and_going interrupted refusals from_afar copied_disks advice settings surroundings)
  bulwark_unittest_cases(growing.${script} ${script}.py TIMEOUT 300
    ENVIRONMENT BULWARK=$<TARGET_FILE:bulwark> PARTS=$<TARGET_FILE:bulwark-parts> CLOCK_SHIM=$<TARGET_FILE:bulwark_clock_shim>)
endforeach()
bulwark_unittest_cases(growing.partitions partitions.py TIMEOUT 1200 ENVIRONMENT BULWARK=$<TARGET_FILE:bulwark> BANK=$<TARGET_FILE:bank_nodes> PARTS=$<TARGET_FILE:bulwark-parts>)

add_library(bulwark_sync_shim MODULE sync_shim.cpp)
target_compile_features(bulwark_sync_shim PRIVATE cxx_std_23)
bulwark_tests_need(bulwark_sync_shim)
bulwark_unittest_cases(growing.sick_nodes sick_nodes.py TIMEOUT 600
  ENVIRONMENT BULWARK=$<TARGET_FILE:bulwark-parts> SYNC_SHIM=$<TARGET_FILE:bulwark_sync_shim>)
