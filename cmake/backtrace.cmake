# SPDX-License-Identifier: BSD-3-Clause
include_guard(GLOBAL)

# bulwark_use_backtrace(<target>): links libbacktrace, and generates the header "bulwark_backtrace.h" for it. Debian ships the library
# with GCC. Its header is among GCC's own, which must not be on the include path of clang or clang-tidy.
function(bulwark_use_backtrace target)
  find_file(BULWARK_BACKTRACE_HEADER backtrace.h HINTS ${CMAKE_CXX_IMPLICIT_LINK_DIRECTORIES} PATH_SUFFIXES include)
  set(content "#pragma once\n")
  if(BULWARK_BACKTRACE_HEADER)
    string(APPEND content "#include <${BULWARK_BACKTRACE_HEADER}>\n#define BULWARK_HAS_BACKTRACE\n")
    target_link_libraries(${target} PRIVATE backtrace)
  else()
    message(WARNING "libbacktrace was not found, so crash reports will show addresses instead of functions and lines.")
  endif()
  file(CONFIGURE OUTPUT "${CMAKE_CURRENT_BINARY_DIR}/backtrace/bulwark_backtrace.h" CONTENT "${content}" @ONLY)
  target_include_directories(${target} SYSTEM PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/backtrace")
endfunction()
