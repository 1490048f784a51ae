# SPDX-License-Identifier: BSD-3-Clause
# The documentation, tried: its code compiles, its links resolve, its commands do what it says.
add_library(docs_code OBJECT cluster_testing_code.cpp counter_program.cpp library_code.cpp parts_code.cpp readme_code.cpp testkit_code.cpp
  backend_code.cpp containment_code.cpp queries_code.cpp web_code.cpp workflows_code.cpp)
target_link_libraries(docs_code PRIVATE bulwark::program bulwark::test_cluster GTest::gmock)
target_compile_options(docs_code PRIVATE -O0 -g0 -Wno-unused -Wno-unused-result)
set_target_properties(docs_code PROPERTIES UNITY_BUILD OFF)

set(BULWARK_PROGRAMS_AS_TESTS ON)
bulwark_program(wrong_dependency DEPENDS bulwark::program SOURCES wrong_dependency.cpp PCH <caf/all.hpp>)
bulwark_tests_need(docs_code wrong_dependency)

set(checks "code_is_compiled" "links_resolve" "commands_run\;$<TARGET_FILE:bulwark>\;$<TARGET_FILE:example_shop>")
if(CMAKE_EXPORT_COMPILE_COMMANDS)
  list(APPEND checks "mistakes_are_named\;${CMAKE_BINARY_DIR}/compile_commands.json\;$<TARGET_FILE:wrong_dependency>")
endif()
foreach(check IN LISTS checks)
  list(POP_FRONT check script)
  bulwark_script_test(docs.${script} TIMEOUT 300 COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${check})
endforeach()
add_test(NAME docs.man_page_of_an_application COMMAND "${PROJECT_SOURCE_DIR}/apps/package/from_help" man $<TARGET_FILE:example_shop>)
