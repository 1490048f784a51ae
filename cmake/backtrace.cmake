# SPDX-License-Identifier: BSD-3-Clause
include_guard(GLOBAL)

# bulwark_use_backtrace(<target>): adds libbacktrace to a static library, and generates the header "bulwark_backtrace.h" for it.
#
# Debian ships libbacktrace in the folders of its own GCC, which need not be the compiler in use. These folders must not be on a search
# path, because they also hold that GCC's headers and C++ library. The target therefore gets a copy of the code, and the programs that
# link the target need not find libbacktrace.
function(bulwark_use_backtrace target)
  file(GLOB gcc_folders "/usr/lib/gcc/${CMAKE_SYSTEM_PROCESSOR}-*/*")
  list(SORT gcc_folders COMPARE NATURAL ORDER DESCENDING)
  find_file(BULWARK_BACKTRACE_HEADER backtrace.h HINTS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} PATHS ${gcc_folders} PATH_SUFFIXES include)
  find_library(BULWARK_BACKTRACE_LIBRARY libbacktrace.a HINTS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} PATHS ${gcc_folders})
  set(folder "${CMAKE_CURRENT_BINARY_DIR}/backtrace")
  set(content "#pragma once\n")
  if(BULWARK_BACKTRACE_HEADER AND BULWARK_BACKTRACE_LIBRARY)
    string(APPEND content "#include <${BULWARK_BACKTRACE_HEADER}>\n#define BULWARK_HAS_BACKTRACE\n")
    add_custom_command(OUTPUT "${folder}/libbacktrace.o" DEPENDS "${BULWARK_BACKTRACE_LIBRARY}" VERBATIM
      COMMAND "${CMAKE_LINKER}" -r --whole-archive "${BULWARK_BACKTRACE_LIBRARY}" -o "${folder}/libbacktrace.o")
    target_sources(${target} PRIVATE "${folder}/libbacktrace.o")
    # Its license asks that binaries come with the notice at the top of its header.
    file(READ "${BULWARK_BACKTRACE_HEADER}" header)
    string(FIND "${header}" "*/" notice_length)
    string(SUBSTRING "${header}" 0 ${notice_length} notice)
    file(CONFIGURE OUTPUT "${PROJECT_BINARY_DIR}/copyright.libbacktrace" CONTENT "@notice@*/\n" @ONLY)
  else()
    message(WARNING "libbacktrace was not found, so crash reports will show addresses instead of functions and lines.")
  endif()
  file(CONFIGURE OUTPUT "${folder}/bulwark_backtrace.h" CONTENT "${content}" @ONLY)
  target_include_directories(${target} SYSTEM PRIVATE "${folder}")
endfunction()
