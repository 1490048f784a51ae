# SPDX-License-Identifier: BSD-3-Clause
find_package(CLI11 2.1 REQUIRED)
find_package(nlohmann_json 3.11 REQUIRED)

# The command line, apart from the program: the tests put it before nodes of their own.
bulwark_library(command_line COLD
  PRIVATE_DEPENDS bulwark::cluster $<BUILD_INTERFACE:CLI11::CLI11> $<BUILD_INTERFACE:nlohmann_json::nlohmann_json>
  HEADERS include/bulwark/command_line.hpp
  SOURCES src/command_line.cpp src/growing_line.cpp src/help_text.cpp src/jobs_command.cpp src/part_command.cpp
    src/reminders_command.cpp src/states_command.cpp src/up_line.cpp)
target_include_directories(bulwark_command_line PRIVATE ../cluster)
target_compile_definitions(bulwark_command_line PRIVATE "BULWARK_VERSION=\"${PROJECT_VERSION}\"")

# What makes a program of an application; `bulwark` is one without.
bulwark_library(program COLD
  DEPENDS bulwark::node bulwark::parts
  PRIVATE_DEPENDS bulwark::cluster bulwark::command_line
  HEADERS include/bulwark/parts.hpp include/bulwark/program.hpp
  SOURCES src/program.cpp
  PCH <caf/all.hpp>)

if(BULWARK_BUILD_APPS)
  bulwark_program(bulwark DEPENDS bulwark::load bulwark::program SOURCES src/main.cpp)
  bulwark_use_jemalloc(bulwark)
endif()
