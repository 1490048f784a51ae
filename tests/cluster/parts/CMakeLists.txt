# SPDX-License-Identifier: BSD-3-Clause
# Jobs, keyed services and frontends of real nodes, with clients in Python.
set(programs PARTS=$<TARGET_FILE:bulwark-parts> EXAMPLE_JOBS=$<TARGET_FILE:example_jobs>)
bulwark_unittest_cases(parts.under_faults under_faults.py TIMEOUT 600 ENVIRONMENT ${programs})
foreach(script earlier_release fronts jobs_example)
  bulwark_script_test(parts.${script} TIMEOUT 600 ENVIRONMENT ${programs} COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/${script}.py)
endforeach()
bulwark_tests_need(bulwark-parts)

bulwark_program(deploy_app DEPENDS bulwark::program SOURCES deploy_app.cpp PCH <caf/all.hpp>)
bulwark_unittest_cases(parts.deploys deploys.py TIMEOUT 600 SLOTS 2 ENVIRONMENT ${programs} DEPLOY_APP=$<TARGET_FILE:deploy_app>
  TUTORIAL_6=$<TARGET_FILE:tutorial_6_front> TUTORIAL_7=$<TARGET_FILE:tutorial_7_upgrade> CLOCK_SHIM=$<TARGET_FILE:bulwark_clock_shim>)

set(BULWARK_SCHEMA_SEED 1 CACHE STRING "The seed of the generated types in the tests parts.schemas")
mark_as_advanced(BULWARK_SCHEMA_SEED)
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS schema_pairs.py)
execute_process(COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/schema_pairs.py ${BULWARK_SCHEMA_SEED} OUTPUT_VARIABLE schema_pairs)
file(CONFIGURE OUTPUT schema_pairs.inc CONTENT "${schema_pairs}" @ONLY)
foreach(release 1 2)
  bulwark_program(schema_app_${release} DEPENDS bulwark::program SOURCES schema_app.cpp)
  target_compile_definitions(schema_app_${release} PRIVATE RELEASE=${release})
  target_include_directories(schema_app_${release} PRIVATE "${PROJECT_SOURCE_DIR}/apps/platform" "${CMAKE_CURRENT_BINARY_DIR}")
endforeach()
bulwark_unittest_cases(parts.schemas schemas.py TIMEOUT 600
  ENVIRONMENT SEED=${BULWARK_SCHEMA_SEED} RELEASE_1=$<TARGET_FILE:schema_app_1> RELEASE_2=$<TARGET_FILE:schema_app_2>)
bulwark_tests_need(deploy_app schema_app_1 schema_app_2)

bulwark_program(without_store_app DEPENDS bulwark::program_without_store SOURCES without_store_app.cpp PCH <caf/all.hpp>)
bulwark_unittest_cases(parts.without_store without_store.py TIMEOUT 600
  ENVIRONMENT APP=$<TARGET_FILE:without_store_app> WITH_STORE=$<TARGET_FILE:deploy_app>)
bulwark_tests_need(without_store_app)

set(BULWARK_PROGRAMS_AS_TESTS ON)
bulwark_program(simulated_shop DEPENDS bulwark::test_cluster SOURCES simulated_shop.cpp PCH <caf/all.hpp>)
target_include_directories(simulated_shop PRIVATE "${PROJECT_SOURCE_DIR}/apps/examples/tutorial")
bulwark_unittest_cases(parts.same_scenario same_scenario.py TIMEOUT 300 SLOTS 2
  ENVIRONMENT REAL=$<TARGET_FILE:tutorial_6_front> SIMULATED=$<TARGET_FILE:simulated_shop>)
bulwark_tests_need(simulated_shop)

bulwark_program(bank_nodes DEPENDS bulwark::program SOURCES bank_nodes.cpp PCH <caf/all.hpp>)
target_include_directories(bank_nodes PRIVATE "${PROJECT_SOURCE_DIR}/tests/support")
bulwark_unittest_cases(parts.bank bank.py TIMEOUT 900 ENVIRONMENT BANK=$<TARGET_FILE:bank_nodes>)
bulwark_unittest_cases(parts.partitions partitions.py TIMEOUT 600 ENVIRONMENT BANK=$<TARGET_FILE:bank_nodes>)
bulwark_script_test(parts.earlier_workflows TIMEOUT 900 ENVIRONMENT BANK=$<TARGET_FILE:bank_nodes>
  COMMAND /usr/bin/python3 ${CMAKE_CURRENT_SOURCE_DIR}/earlier_workflows.py)
bulwark_tests_need(bank_nodes)

bulwark_program(web_nodes DEPENDS bulwark::program_without_store SOURCES web_nodes.cpp PCH <caf/all.hpp>)
target_include_directories(web_nodes PRIVATE "${PROJECT_SOURCE_DIR}/tests/support")
foreach(script web web_client web_export web_proxy web_standards)
  bulwark_unittest_cases(parts.${script} ${script}.py TIMEOUT 300 SLOTS 2 ENVIRONMENT WEB=$<TARGET_FILE:web_nodes>)
endforeach()
bulwark_tests_need(web_nodes)

bulwark_unittest_cases(parts.logins logins.py TIMEOUT 300 SLOTS 2
  ENVIRONMENT FLEET=$<TARGET_FILE:example_fleet> FLEET_CLIENT=$<TARGET_FILE:example_fleet_client>)

bulwark_program(client_nodes DEPENDS bulwark::program_without_store SOURCES client_nodes.cpp PCH <caf/all.hpp>)
bulwark_program(client_calls DEPENDS bulwark::client GTest::gmock SOURCES client_calls.cpp PCH <caf/all.hpp>)
bulwark_unittest_cases(parts.client client.py TIMEOUT 600 ENVIRONMENT NODES=$<TARGET_FILE:client_nodes> CALLS=$<TARGET_FILE:client_calls>)
bulwark_tests_need(client_nodes client_calls)

bulwark_program(isolated_nodes DEPENDS bulwark::program_without_store SOURCES isolated_nodes.cpp)
target_include_directories(isolated_nodes PRIVATE "${PROJECT_SOURCE_DIR}/tests/support")
target_compile_options(isolated_nodes PRIVATE -O0 -g1)  # Crash reports need the lines.
bulwark_unittest_cases(parts.isolation isolation.py TIMEOUT 600 SLOTS 5 ENVIRONMENT APP=$<TARGET_FILE:isolated_nodes>)
bulwark_tests_need(isolated_nodes)

bulwark_unittest_cases(parts.keys_on_disk keys_on_disk.py TIMEOUT 1800 ENVIRONMENT NOTES=$<TARGET_FILE:bulwark-notes>)
bulwark_unittest_cases(parts.compact compact.py TIMEOUT 600 ENVIRONMENT NOTES=$<TARGET_FILE:bulwark-notes>)
bulwark_tests_need(bulwark-notes)

foreach(script ledger_export ledger_files ledger_queries)
  bulwark_unittest_cases(parts.${script} ${script}.py TIMEOUT 600 SLOTS 2 ENVIRONMENT LEDGER=$<TARGET_FILE:example_ledger>)
endforeach()

bulwark_unittest_cases(parts.overload overload.py TIMEOUT 600 SLOTS 9 ENVIRONMENT OPEN_LOOP=$<TARGET_FILE:bulwark-open-loop>)
bulwark_tests_need(bulwark-open-loop bulwark-bank)
