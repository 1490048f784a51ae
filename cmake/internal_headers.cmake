# SPDX-License-Identifier: BSD-3-Clause
# This runs during installation. The manual holds the only list of supported headers, so the marks cannot disagree with it.

# mark_internal_headers(<installed file>...) adds a notice to each header that the manual does not list as supported.
function(mark_internal_headers)
  set(notice "// This header is internal. Applications should use those under \"Supported headers\" in docs/library.md.\n")
  file(READ "${CMAKE_CURRENT_FUNCTION_LIST_DIR}/../docs/library.md" manual)
  string(REGEX MATCH "\n## Supported headers\n[^#]*" supported "${manual}")
  foreach(file IN LISTS ARGN)
    if(NOT file MATCHES ".*/(bulwark/.*[.]hpp)$")
      continue()
    endif()
    string(FIND "${supported}" "`${CMAKE_MATCH_1}`" position_in_manual)
    file(READ "$ENV{DESTDIR}${file}" text)
    string(FIND "${text}" "${notice}" position_of_notice)
    if(position_in_manual EQUAL -1 AND position_of_notice EQUAL -1)
      file(WRITE "$ENV{DESTDIR}${file}" "${notice}${text}")
    endif()
  endforeach()
endfunction()
