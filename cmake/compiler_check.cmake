# SPDX-License-Identifier: BSD-3-Clause
# Rejects a compiler that is too old with one message, instead of with errors in many sources.
include(CheckCXXSourceCompiles)

block()
  set(found "${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}")
  set(advice "Name a newer compiler in the environment variable CXX, or put it first in the PATH, and delete ${CMAKE_BINARY_DIR}.")
  if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16) OR
     (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
    message(FATAL_ERROR "bulwark needs GCC 16 or clang 22, but ${found}. ${advice}")
  endif()

  check_cxx_source_compiles([[
    #include <version>
    static_assert(_GLIBCXX_RELEASE >= 16);
    int main() {}]] BULWARK_HAS_CURRENT_CXX_LIBRARY)
  if(NOT BULWARK_HAS_CURRENT_CXX_LIBRARY)
    unset(BULWARK_HAS_CURRENT_CXX_LIBRARY CACHE)
    message(FATAL_ERROR "bulwark needs the C++ library of GCC 16, but ${CMAKE_CXX_COMPILER} uses another one. "
      "For clang, delete ${CMAKE_BINARY_DIR} and configure with --toolchain ${PROJECT_SOURCE_DIR}/cmake/clang.cmake.")
  endif()
endblock()
