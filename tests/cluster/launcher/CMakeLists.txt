# SPDX-License-Identifier: BSD-3-Clause
# Tests of the launcher: its messages, its shutdown, and output that cannot be written.
find_package(nlohmann_json 3.11 REQUIRED)
bulwark_test(launcher_process_test LABELS cluster TIMEOUT 90
  DEPENDS bulwark::cluster bulwark::load nlohmann_json::nlohmann_json
  SOURCES
    failed_start_test.cpp
    full_output_test.cpp
    healthy_after_start_test.cpp
    launcher_end_test.cpp
    standing_reader_test.cpp)
bulwark_test_paths(launcher_process_test BULWARK_PROGRAM "$<TARGET_FILE:bulwark>")
add_dependencies(launcher_process_test bulwark)
