# SPDX-License-Identifier: BSD-3-Clause
# The documentation, tried: its code compiles, its commands do what it says.
add_library(docs_code OBJECT counter_program.cpp library_code.cpp parts_code.cpp readme_code.cpp testkit_code.cpp)
target_link_libraries(docs_code PRIVATE bulwark::program bulwark::testkit GTest::gmock)
target_compile_options(docs_code PRIVATE -O0 -Wno-unused -Wno-unused-result)
set_target_properties(docs_code PROPERTIES UNITY_BUILD OFF)

add_executable(wrong_dependency wrong_dependency.cpp)
target_link_libraries(wrong_dependency PRIVATE bulwark::program)

set(checks "code_is_compiled" "commands_run\;$<TARGET_FILE:bulwark>\;$<TARGET_FILE:example_shop>")
if(CMAKE_EXPORT_COMPILE_COMMANDS)
  list(APPEND checks "mistakes_are_named\;${CMAKE_BINARY_DIR}/compile_commands.json\;$<TARGET_FILE:wrong_dependency>")
endif()
foreach(check IN LISTS checks)
  list(POP_FRONT check script)
  add_test(NAME docs.${script} COMMAND /usr/bin/python3 "${CMAKE_CURRENT_SOURCE_DIR}/${script}" ${check})
  set_tests_properties(docs.${script} PROPERTIES TIMEOUT 300 RUN_SERIAL ON ENVIRONMENT PYTHONDONTWRITEBYTECODE=1)
endforeach()
