# SPDX-License-Identifier: BSD-3-Clause
# The programs are run by ctest as they are; what they print is in their first lines.
set(BULWARK_PROGRAMS_AS_TESTS ON)
bulwark_program(example_first_service DEPENDS bulwark::supervision SOURCES src/first_service.cpp PCH <caf/all.hpp>)
bulwark_program(example_all_strategies DEPENDS bulwark::supervision SOURCES src/all_strategies.cpp PCH <caf/all.hpp>)
bulwark_program(example_remembering_service DEPENDS bulwark::supervision SOURCES src/remembering_service.cpp PCH <caf/all.hpp>)
bulwark_program(example_routed_service DEPENDS bulwark::supervision SOURCES src/routed_service.cpp PCH <caf/all.hpp>)
bulwark_program(example_replicated_counter DEPENDS bulwark::consensus SOURCES src/replicated_counter.cpp PCH <caf/all.hpp>)
bulwark_program(example_replicated_lock DEPENDS bulwark::consensus SOURCES src/replicated_lock.cpp PCH <caf/all.hpp>)
bulwark_program(example_replicated_queue DEPENDS bulwark::consensus SOURCES src/replicated_queue.cpp PCH <caf/all.hpp>)
bulwark_program(example_cluster_service DEPENDS bulwark::consensus SOURCES src/cluster_service.cpp PCH <caf/all.hpp>)
# tests/cluster/application_test.cpp runs it.
bulwark_program(example_shop DEPENDS bulwark::program SOURCES src/shop.cpp PCH <caf/all.hpp>)
# tests/cluster/parts runs it.
bulwark_program(example_jobs DEPENDS bulwark::program SOURCES src/jobs.cpp PCH <caf/all.hpp>)
# tests/docs runs these three.
bulwark_program(example_bank DEPENDS bulwark::program SOURCES src/bank.cpp PCH <caf/all.hpp>)
bulwark_program(example_checkout DEPENDS bulwark::program SOURCES src/checkout.cpp PCH <caf/all.hpp>)
bulwark_program(example_photos DEPENDS bulwark::program SOURCES src/photos.cpp PCH <caf/all.hpp>)
# tests/cluster/parts runs it.
bulwark_program(example_ledger DEPENDS bulwark::program SOURCES ledger/ledger.cpp PCH <caf/all.hpp>)
# tests/page runs it.
bulwark_program(example_market DEPENDS bulwark::program SOURCES market/market.cpp PCH <caf/all.hpp>)
# tests/cluster/parts runs these two, and tests/actor/fleet simulates the application.
add_library(example_fleet_application STATIC fleet/application.cpp fleet/customers.cpp fleet/dispatch.cpp fleet/invoices.cpp fleet/orders.cpp)
target_link_libraries(example_fleet_application PUBLIC bulwark::assembly)
target_include_directories(example_fleet_application INTERFACE .)
target_compile_options(example_fleet_application PRIVATE ${BULWARK_TEST_OPTIMIZATION})
bulwark_program(example_fleet DEPENDS example_fleet_application bulwark::program SOURCES fleet/main.cpp PCH <caf/all.hpp>)
bulwark_program(example_fleet_client DEPENDS bulwark::client SOURCES fleet/client.cpp PCH <caf/all.hpp>)

if(BULWARK_BUILD_TESTS)
  add_test(NAME examples.cluster_service COMMAND example_cluster_service)
  set_tests_properties(examples.cluster_service PROPERTIES TIMEOUT 120 PASS_REGULAR_EXPRESSION "example: ok" PROCESSORS 2)
  foreach(name IN ITEMS first_service all_strategies remembering_service routed_service replicated_counter replicated_lock replicated_queue)
    add_test(NAME examples.${name} COMMAND example_${name})
    set_tests_properties(examples.${name} PROPERTIES TIMEOUT 30 PASS_REGULAR_EXPRESSION "example: ok")
  endforeach()
endif()

if(BULWARK_BUILD_TESTS)
  find_package(GTest REQUIRED)
  include(GoogleTest)
  bulwark_test(example_restart_test LABELS fast
    DEPENDS bulwark::testkit
    SOURCES src/restart_test.cpp
    PCH <caf/all.hpp>)
  bulwark_test(tutorial_3_test DEPENDS bulwark::testkit SOURCES tutorial/3_test.cpp PCH <caf/all.hpp>)
  bulwark_program(tutorial_8_cluster_test DEPENDS bulwark::test_cluster GTest::gmock_main SOURCES tutorial/8_cluster_test.cpp PCH <caf/all.hpp>)
  set_target_properties(tutorial_3_test PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bin")
endif()

# The steps of docs/tutorial.md; tests/docs types its commands.
foreach(source IN ITEMS tutorial/1_service.cpp tutorial/2_tree.cpp tutorial/4_cluster.cpp tutorial/5_jobs.cpp tutorial/6_front.cpp
                        tutorial/7_upgrade.cpp)
  cmake_path(GET source STEM step)
  bulwark_program(tutorial_${step} DEPENDS bulwark::program SOURCES ${source} PCH <caf/all.hpp>)
endforeach()

get_directory_property(examples BUILDSYSTEM_TARGETS)
bulwark_tests_need(${examples})
