# SPDX-License-Identifier: BSD-3-Clause
find_package(CAF REQUIRED COMPONENTS core io)
find_package(spdlog REQUIRED)

# The public commands of bulwark::cluster use the store. They are a separate object file, which programs without the store do not link.
target_sources(bulwark_cluster PRIVATE src/saved_store.cpp)
set_source_files_properties(src/saved_store.cpp TARGET_DIRECTORY bulwark_cluster PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON)
target_link_libraries(bulwark_cluster PRIVATE bulwark::kv)

set(internals $<BUILD_INTERFACE:bulwark_platform_internals> bulwark::cluster CAF::io spdlog::spdlog)

# Assembles a node and a program around any primary service. Applications link one of the three libraries below.
bulwark_library(assembly COLD
  DEPENDS bulwark::parts bulwark::platform
  PRIVATE_DEPENDS ${internals} bulwark::backups
  HEADERS include/bulwark/bulwark.hpp include/bulwark/parts.hpp include/bulwark/program.hpp
  SOURCES src/isolation.cpp src/node_tree.cpp src/program.cpp src/run_node.cpp
  PCH <caf/all.hpp>)

bulwark_library(node COLD
  DEPENDS bulwark::assembly
  PRIVATE_DEPENDS ${internals} bulwark::kv
  HEADERS include/bulwark/node/run_node.hpp
  SOURCES src/store_service.cpp
  PCH <caf/all.hpp>)
target_compile_definitions(bulwark_node PRIVATE "BULWARK_VERSION=\"${PROJECT_VERSION}\"")

# What makes a program of an application; `bulwark` is one without.
bulwark_library(program COLD
  DEPENDS bulwark::node
  PRIVATE_DEPENDS ${internals}
  SOURCES src/program_with_store.cpp
  PCH <caf/all.hpp>)

# Provides run_program_without_store(). It does not depend on bulwark::kv, which contains Lua and the Redis port.
bulwark_library(program_without_store COLD
  DEPENDS bulwark::assembly
  PRIVATE_DEPENDS ${internals}
  SOURCES src/program_without_store.cpp
  PCH <caf/all.hpp>)

if(BULWARK_BUILD_APPS)
  bulwark_program(bulwark DEPENDS bulwark::load bulwark::program SOURCES src/main.cpp)
  bulwark_use_jemalloc(bulwark)
endif()
