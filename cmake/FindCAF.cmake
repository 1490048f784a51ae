# SPDX-License-Identifier: BSD-3-Clause
# Finds CAF. Debian's 0.17 packages ship no CMake package file; a newer CAF brings its own and is preferred.
# Provides CAF::core, CAF::io and CAF::openssl, as far as the libraries are present. With BULWARK_CAF=0.17 no newer one is looked for.
set(CAF_FOUND FALSE)
# If the application has found a newer one itself, that one is linked in any case, so its version must be reported.
if(NOT BULWARK_CAF STREQUAL "0.17" OR (CAF_DIR AND TARGET CAF::core))
  find_package(CAF CONFIG QUIET COMPONENTS ${CAF_FIND_COMPONENTS})
endif()
if(CAF_FOUND)
  return()
endif()

find_package(Threads REQUIRED)
find_path(CAF_INCLUDE_DIR caf/atom.hpp)  # which a newer one that CMAKE_PREFIX_PATH names does not have
if(CAF_INCLUDE_DIR)
  file(STRINGS "${CAF_INCLUDE_DIR}/caf/config.hpp" _caf_version_line REGEX "define CAF_VERSION [0-9]+")
  if(_caf_version_line MATCHES "CAF_VERSION ([0-9]+)")
    # CAF_VERSION is major * 10000 + minor * 100 + patch.
    math(EXPR _caf_major "${CMAKE_MATCH_1} / 10000")
    math(EXPR _caf_minor "${CMAKE_MATCH_1} / 100 % 100")
    math(EXPR _caf_patch "${CMAKE_MATCH_1} % 100")
    set(CAF_VERSION "${_caf_major}.${_caf_minor}.${_caf_patch}")
  endif()
endif()

set(_caf_core_needs Threads::Threads)
set(_caf_io_needs CAF::core)
set(_caf_openssl_needs CAF::io)
foreach(_component core io openssl)
  find_library(CAF_${_component}_LIBRARY caf_${_component}
    HINTS "${CAF_INCLUDE_DIR}/.." PATH_SUFFIXES "lib/${CMAKE_LIBRARY_ARCHITECTURE}" lib lib64 NO_CMAKE_PATH NO_CMAKE_ENVIRONMENT_PATH)
  mark_as_advanced(CAF_${_component}_LIBRARY)
  if(CAF_${_component}_LIBRARY)
    if(NOT TARGET CAF::${_component})  # a second search in the same directory, or below it
      add_library(CAF::${_component} UNKNOWN IMPORTED)
      set_target_properties(CAF::${_component} PROPERTIES
        IMPORTED_LOCATION "${CAF_${_component}_LIBRARY}"
        INTERFACE_INCLUDE_DIRECTORIES "${CAF_INCLUDE_DIR}"
        INTERFACE_LINK_LIBRARIES "${_caf_${_component}_needs}")
    endif()
    set(CAF_${_component}_FOUND TRUE)
  endif()
endforeach()

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(CAF REQUIRED_VARS CAF_core_LIBRARY CAF_INCLUDE_DIR VERSION_VAR CAF_VERSION HANDLE_COMPONENTS)
