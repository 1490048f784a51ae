# SPDX-License-Identifier: BSD-3-Clause
# Checks that give one message about an outdated toolchain, instead of errors in many sources or after a long build. The installed package
# uses them too. Their argument is the mode of message().
include_guard(GLOBAL)
include(CheckCXXSourceCompiles)

function(bulwark_check_compiler severity)
  if((CMAKE_CXX_COMPILER_ID STREQUAL "GNU" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 16) OR
     (CMAKE_CXX_COMPILER_ID STREQUAL "Clang" AND CMAKE_CXX_COMPILER_VERSION VERSION_LESS 22))
    message(${severity} "bulwark needs GCC 16 or clang 22, but ${CMAKE_CXX_COMPILER} is ${CMAKE_CXX_COMPILER_ID} ${CMAKE_CXX_COMPILER_VERSION}. "
      "Name a newer compiler in the environment variable CXX, or put it first in the PATH, and delete ${CMAKE_BINARY_DIR}.")
    return()
  endif()

  set(CMAKE_CXX_SCAN_FOR_MODULES OFF) # The scanner of clang is a package of its own.
  check_cxx_source_compiles([[
    #include <version>
    static_assert(_GLIBCXX_RELEASE >= 16);
    int main() {}]] BULWARK_HAS_CURRENT_CXX_LIBRARY)
  if(NOT BULWARK_HAS_CURRENT_CXX_LIBRARY)
    unset(BULWARK_HAS_CURRENT_CXX_LIBRARY CACHE)
    message(${severity} "bulwark needs the C++ library of GCC 16, but ${CMAKE_CXX_COMPILER} uses another one. For clang, put GCC 16 first in "
      "the PATH, delete ${CMAKE_BINARY_DIR}, and configure again after this command:\n"
      [[  export CXX="clang++-22 --gcc-install-dir=$(dirname "$(g++ -print-libgcc-file-name)")"]])
  endif()
endfunction()

# A GCC that is not the system's links programs with its own C++ library, but the dynamic linker may still find the older one of the system.
function(bulwark_check_dynamic_linker severity)
  if(CMAKE_CROSSCOMPILING OR BULWARK_LOADS_CURRENT_CXX_LIBRARY)
    return()
  endif()
  set(CMAKE_CXX_SCAN_FOR_MODULES OFF)
  # The library exports this function since GCC 16.
  try_run(status is_compiled SOURCE_FROM_CONTENT library.cpp [[
    #include <string>
    bool (std::string::*volatile function)(char) const noexcept = &std::string::starts_with;
    int main() {}]] NO_CACHE CXX_STANDARD 20 RUN_OUTPUT_VARIABLE output)
  if(NOT output MATCHES "libstdc\\+\\+")
    set(BULWARK_LOADS_CURRENT_CXX_LIBRARY TRUE CACHE INTERNAL "")
    return()
  endif()
  execute_process(COMMAND sh -c "'${CMAKE_CXX_COMPILER}' ${CMAKE_CXX_COMPILER_ARG1} -print-file-name=libstdc++.so"
    OUTPUT_VARIABLE library OUTPUT_STRIP_TRAILING_WHITESPACE)
  file(REAL_PATH "${library}" library)
  cmake_path(GET library PARENT_PATH folder)
  message(${severity} "The programs that ${CMAKE_CXX_COMPILER} builds cannot start, because the dynamic linker does not find the C++ library of "
    "GCC 16. Add ${folder} to LD_LIBRARY_PATH, or name it in a file in /etc/ld.so.conf.d and run ldconfig. The error was:\n  ${output}")
endfunction()
