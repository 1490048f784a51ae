# SPDX-License-Identifier: BSD-3-Clause
# One function per kind of target, so that every library and program is declared the same way.
include_guard(GLOBAL)
include(CheckLinkerFlag)
include(unity_groups)

set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # bulwark has no C++ modules. The scan would take time, and keep ccache from working.

set(BULWARK_TEST_OPTIMIZATION "$<$<CONFIG:Release>:-Og>;$<$<CONFIG:Release>:-g0>" CACHE STRING "Compiler options for the sources of test programs alone")
set(BULWARK_CORE_OPTIMIZATION "" CACHE STRING "Compiler option for the libraries without CAF, in which the long tests spend their time")
mark_as_advanced(BULWARK_TEST_OPTIMIZATION BULWARK_CORE_OPTIMIZATION)

# Of libraries and programs. A restart calls CAF and the C++ library at some hundred places, a part of them in the templates that a program
# instantiates when it spawns and sends.
set(BULWARK_DIRECT_CALLS -fno-plt CACHE INTERNAL "")

# bulwark_library(<name> [COLD] [UNITY_GROUPS regex...] [DEPENDS t...] [PRIVATE_DEPENDS t...] HEADERS h... SOURCES s... [PCH h...])
#
# Makes the library bulwark_<name> with the alias bulwark::<name>. HEADERS are public and lie under include/; each of them is
# compiled on its own by the target all_verify_interface_header_sets. PCH names the headers worth precompiling. UNITY_GROUPS goes to
# bulwark_unity_groups(). COLD marks a library that is not on the path of client requests; release builds optimize it less.
function(bulwark_library name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "COLD" "" "DEPENDS;PRIVATE_DEPENDS;HEADERS;SOURCES;PCH;UNITY_GROUPS")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "bulwark_library(${name}): unexpected ${arg_UNPARSED_ARGUMENTS}")
  endif()
  set(target bulwark_${name})
  if(arg_SOURCES)
    add_library(${target} STATIC ${arg_SOURCES})
    target_compile_features(${target} PRIVATE cxx_std_23)
    target_include_directories(${target} PRIVATE .) # a private header of another topic is "topic/name.hpp"
    # Fit for shared libraries, too; within a program the linker makes that as quick as without.
    target_compile_options(${target} PRIVATE ${BULWARK_DIRECT_CALLS} -fPIC -fno-semantic-interposition)
    if(name MATCHES "_(core|store)$")
      target_compile_options(${target} PRIVATE ${BULWARK_CORE_OPTIMIZATION})
    endif()
    bulwark_unity_groups(${target} ${arg_UNITY_GROUPS})
    set(scope PUBLIC)
  else()
    add_library(${target} INTERFACE)
    set(scope INTERFACE)
  endif()
  add_library(bulwark::${name} ALIAS ${target})
  if(arg_HEADERS)
    list(TRANSFORM arg_HEADERS REPLACE "include/.*" include OUTPUT_VARIABLE include_folders)
    list(REMOVE_DUPLICATES include_folders)
    target_sources(${target} ${scope} FILE_SET HEADERS BASE_DIRS ${include_folders} FILES ${arg_HEADERS})
  endif()
  target_compile_features(${target} INTERFACE cxx_std_20) # Programs written for earlier releases may choose this standard.
  target_link_libraries(${target} ${scope} ${arg_DEPENDS})
  if(arg_PRIVATE_DEPENDS)
    target_link_libraries(${target} PRIVATE ${arg_PRIVATE_DEPENDS})
  endif()
  if(arg_COLD)
    # No lower level is safe: the linker may pick this library's copy of a template for the whole program.
    target_compile_options(${target} PRIVATE $<$<CONFIG:Release>:-O1>)
  endif()
  if(arg_PCH)
    bulwark_precompile(${target} ${arg_PCH})
  endif()
  set_target_properties(${target} PROPERTIES EXPORT_NAME ${name} VERIFY_INTERFACE_HEADER_SETS ${PROJECT_IS_TOP_LEVEL})
endfunction()

# bulwark_program(<name> DEPENDS t... SOURCES s... [PCH h...]): an executable in build/<preset>/bin. In a folder that sets
# BULWARK_PROGRAMS_AS_TESTS, as their speed does not matter, it is optimised only as much as a test program.
function(bulwark_program name)
  cmake_parse_arguments(PARSE_ARGV 1 arg "" "" "DEPENDS;SOURCES;PCH")
  if(arg_UNPARSED_ARGUMENTS)
    message(FATAL_ERROR "bulwark_program(${name}): unexpected ${arg_UNPARSED_ARGUMENTS}")
  endif()
  add_executable(${name} ${arg_SOURCES})
  target_link_libraries(${name} PRIVATE ${arg_DEPENDS})
  target_compile_features(${name} PRIVATE cxx_std_23)
  target_compile_options(${name} PRIVATE ${BULWARK_DIRECT_CALLS})
  if(BULWARK_PROGRAMS_AS_TESTS)
    target_compile_options(${name} PRIVATE ${BULWARK_TEST_OPTIMIZATION})
  endif()
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY "${PROJECT_BINARY_DIR}/bin")
  if(NOT name STREQUAL bulwark) # what is installed is linked as the system does it
    bulwark_link_quickly(${name})
  endif()
  if(arg_PCH)
    bulwark_precompile(${name} ${arg_PCH})
  endif()
endfunction()

# bulwark_link_quickly(<target>): release builds link the target with the fastest linker that is installed.
function(bulwark_link_quickly target)
  foreach(linker IN ITEMS mold gold)
    check_linker_flag(CXX -fuse-ld=${linker} BULWARK_HAS_LINKER_${linker})
    if(BULWARK_HAS_LINKER_${linker})
      target_link_options(${target} PRIVATE $<$<CONFIG:Release>:-fuse-ld=${linker}>)
      return()
    endif()
  endforeach()
endfunction()

# bulwark_use_jemalloc(<target>): with BULWARK_JEMALLOC, this program takes its memory from there. Not for libraries: their users choose.
function(bulwark_use_jemalloc target)
  if(NOT BULWARK_JEMALLOC)
    return()
  endif()
  find_library(BULWARK_JEMALLOC_LIBRARY jemalloc)
  if(BULWARK_JEMALLOC_LIBRARY)
    target_link_libraries(${target} PRIVATE ${BULWARK_JEMALLOC_LIBRARY})
  else()
    message(WARNING "No jemalloc here (libjemalloc-dev): ${target} takes its memory from the C library, and is slower")
  endif()
endfunction()

# bulwark_precompile(<target> <header>...): precompiles the headers for the target. Targets that name the same headers and have the same
# compile options share one precompiled file, which takes seconds and 100 MB to make for CAF; so name the same ones. Set the options first:
# a compiler does not use a file that was precompiled with others.
function(bulwark_precompile target)
  if(CMAKE_DISABLE_PRECOMPILE_HEADERS)
    return()
  endif()
  get_target_property(options ${target} COMPILE_OPTIONS)
  if(NOT options)
    set(options "")
  endif()
  string(MD5 carrier "${ARGN} ${options}")
  string(SUBSTRING "${carrier}" 0 8 carrier)
  set(carrier bulwark_pch_${carrier})
  if(NOT TARGET ${carrier})
    file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/${carrier}.cpp" CONTENT "// Carries precompiled headers.\n")
    add_library(${carrier} OBJECT "${PROJECT_BINARY_DIR}/${carrier}.cpp")
    target_compile_features(${carrier} PRIVATE cxx_std_23)
    target_compile_options(${carrier} PRIVATE ${options})
    # The libraries whose headers these are bring flags, too.
    if(TARGET CAF::core)
      target_link_libraries(${carrier} PRIVATE CAF::core)
    endif()
    if("${ARGN}" MATCHES "gtest")
      target_link_libraries(${carrier} PRIVATE GTest::gmock)
    endif()
    target_precompile_headers(${carrier} PRIVATE ${ARGN})
  endif()
  target_precompile_headers(${target} REUSE_FROM ${carrier})
endfunction()
