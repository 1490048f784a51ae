# SPDX-License-Identifier: BSD-3-Clause
# Decides which sources a unity build compiles together. Every unit parses the same headers and instantiates the same templates again,
# so a target is one unit unless that takes too much memory. CMake's own batches of eight files would shift whenever a file is added,
# and the compiler cache would then miss all later batches. Setting CMAKE_UNITY_BUILD_BATCH_SIZE selects them anyway.
include_guard(GLOBAL)

set(BULWARK_NO_UNITY "" CACHE STRING "Libraries to compile file by file, so that a small change rebuilds quickly: bulwark_durable;...")

if(NOT DEFINED CMAKE_UNITY_BUILD_BATCH_SIZE)
  set(CMAKE_UNITY_BUILD_BATCH_SIZE 0)
  set(BULWARK_USES_UNITY_GROUPS ON)
endif()

# bulwark_unity_groups(<target> <regex>...): the sources whose paths match the same expression form a unit, and so do the remaining ones.
function(bulwark_unity_groups target)
  if(target IN_LIST BULWARK_NO_UNITY)
    set_target_properties(${target} PROPERTIES UNITY_BUILD OFF)
  endif()
  if(NOT ARGN OR NOT BULWARK_USES_UNITY_GROUPS)
    return()
  endif()
  set_target_properties(${target} PROPERTIES UNITY_BUILD_MODE GROUP)
  get_target_property(sources ${target} SOURCES)
  set_source_files_properties(${sources} PROPERTIES UNITY_GROUP rest)
  foreach(pattern IN LISTS ARGN)
    set(members ${sources})
    list(FILTER members INCLUDE REGEX "${pattern}")
    if(NOT members)
      message(FATAL_ERROR "No source of ${target} matches its unity group \"${pattern}\".")
    endif()
    string(REGEX MATCH "[a-z_]+" group "${pattern}")
    set_source_files_properties(${members} PROPERTIES UNITY_GROUP ${group})
  endforeach()
endfunction()
