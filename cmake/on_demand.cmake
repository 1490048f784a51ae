# SPDX-License-Identifier: BSD-3-Clause
# Provides bulwark::program and bulwark::testkit when the programs or the tests are turned off, as they are under add_subdirectory and
# FetchContent. They are built only if a target links them, and the packages that they need are required only then.

# bulwark_unavailable_library(<name> <Debian package>...): defines bulwark::<name> so that building a target that links it fails with the
# names of the missing packages.
function(bulwark_unavailable_library name)
  list(JOIN ARGN " " packages)
  set(problem "bulwark::${name} is not available because packages are missing. Install ${packages} and run CMake again.")
  message(STATUS "${problem}")
  add_custom_target(bulwark_${name}_is_unavailable COMMAND ${CMAKE_COMMAND} -E echo "${problem}" COMMAND ${CMAKE_COMMAND} -E false VERBATIM)
  add_library(bulwark_${name} INTERFACE)
  add_library(bulwark::${name} ALIAS bulwark_${name})
  add_dependencies(bulwark_${name} bulwark_${name}_is_unavailable)
endfunction()

# bulwark_probe(<Debian package> <package> [<version>]): appends the Debian package to the list `missing` if CMake does not find it.
macro(bulwark_probe debian package)
  find_package(${package} ${ARGN} QUIET)
  if(NOT ${package}_FOUND)
    list(APPEND missing "${debian}")
  endif()
endmacro()

if(NOT TARGET bulwark_program)
  set(missing "")
  bulwark_probe("libboost-dev (1.81 or later)" Boost 1.81)
  bulwark_probe(libcctz-dev BulwarkCctz)
  bulwark_probe(libcli11-dev CLI11 2.1)
  bulwark_probe(librocksdb-dev BulwarkRocksDB)
  bulwark_probe(libsodium-dev BulwarkSodium)
  bulwark_probe(libzstd-dev BulwarkZstd)
  bulwark_probe(nlohmann-json3-dev nlohmann_json 3.11)
  bulwark_probe(libtomlplusplus-dev tomlplusplus)
  bulwark_probe(zlib1g-dev ZLIB)
  bulwark_probe("liblua5.1-0-dev lua-bitop-dev lua-cjson-dev" BulwarkLua)
  if(missing)
    bulwark_unavailable_library(program ${missing})
    bulwark_unavailable_library(client ${missing})
    bulwark_unavailable_library(test_cluster ${missing})
    bulwark_unavailable_library(program_without_store ${missing})
  else()
    add_subdirectory(apps EXCLUDE_FROM_ALL)
  endif()
endif()

if(NOT TARGET bulwark_testkit)
  if(NOT TARGET GTest::gmock)  # The parent project may bring its own GoogleTest.
    find_package(GTest QUIET)
  endif()
  if(TARGET GTest::gmock)
    add_subdirectory(tests/kit EXCLUDE_FROM_ALL)
  else()
    bulwark_unavailable_library(testkit libgmock-dev)
    if(NOT TARGET bulwark_test_cluster)
      bulwark_unavailable_library(test_cluster libgmock-dev)
    endif()
  endif()
endif()
