# SPDX-License-Identifier: BSD-3-Clause
add_library(bulwark_preemption_shim MODULE preemption_shim.cpp)
target_compile_features(bulwark_preemption_shim PRIVATE cxx_std_23)
target_link_libraries(bulwark_preemption_shim PRIVATE ${CMAKE_DL_LIBS})
bulwark_tests_need(bulwark_preemption_shim)

# Locks, caches, passwords and TLS on real nodes under faults, with redis-py as the client.
foreach(script locks finding_the_way messages tools who_gets_in client_tls full_stores long_commands like_redis upgrade
    introspection moving_data queues upgrade_to_types)
  bulwark_script_test(store.${script} TIMEOUT 300
    ENVIRONMENT BULWARK=$<TARGET_FILE:bulwark> PARTS=$<TARGET_FILE:bulwark-parts> CLOCK_SHIM=$<TARGET_FILE:bulwark_clock_shim>
      PREEMPTION_SHIM=$<TARGET_FILE:bulwark_preemption_shim>
    COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py)
endforeach()
# It sizes its scripts by the machine's speed, which must not change while it runs.
set_tests_properties(store.long_commands PROPERTIES RUN_SERIAL ON)
bulwark_unittest_cases(store.job_libraries job_libraries.py TIMEOUT 1200 ENVIRONMENT BULWARK=$<TARGET_FILE:bulwark>)
