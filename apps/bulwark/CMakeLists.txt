# SPDX-License-Identifier: BSD-3-Clause
find_package(CLI11 2.1 REQUIRED)

# The command line, apart from the program: the tests put it before nodes of their own.
bulwark_library(command_line
  PRIVATE_DEPENDS bulwark::cluster $<BUILD_INTERFACE:CLI11::CLI11>
  HEADERS include/bulwark/command_line.hpp
  SOURCES src/command_line.cpp src/growing_line.cpp src/help_text.cpp src/up_line.cpp)
target_include_directories(bulwark_command_line PRIVATE ../cluster)
target_compile_definitions(bulwark_command_line PRIVATE "BULWARK_VERSION=\"${PROJECT_VERSION}\"")

# What makes a program of an application; `bulwark` is one without.
bulwark_library(program
  DEPENDS bulwark::node bulwark::parts
  PRIVATE_DEPENDS bulwark::cluster bulwark::command_line
  HEADERS include/bulwark/parts.hpp include/bulwark/program.hpp
  SOURCES src/program.cpp)

bulwark_program(bulwark
  DEPENDS bulwark::load bulwark::program
  SOURCES src/main.cpp)
bulwark_use_jemalloc(bulwark)
