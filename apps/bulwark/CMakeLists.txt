# SPDX-License-Identifier: BSD-3-Clause
find_package(CAF REQUIRED COMPONENTS core io)
find_package(spdlog REQUIRED)

target_link_libraries(bulwark_cluster PRIVATE bulwark::kv_core)

bulwark_library(node COLD
  DEPENDS bulwark::platform
  PRIVATE_DEPENDS $<BUILD_INTERFACE:bulwark_platform_internals> bulwark::cluster bulwark::durable bulwark::kv CAF::io spdlog::spdlog
  HEADERS include/bulwark/node/run_node.hpp
  SOURCES src/node_tree.cpp src/run_node.cpp
  PCH <caf/all.hpp>)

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
