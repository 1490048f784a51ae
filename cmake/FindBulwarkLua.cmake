# SPDX-License-Identifier: BSD-3-Clause
# Finds the static libraries of Lua 5.1 and of the modules that scripts of the store use. Sets BULWARK_LUA_HEADERS and BULWARK_LUA_LIBRARIES.
find_path(BULWARK_LUA_HEADERS lua.hpp PATH_SUFFIXES lua5.1)
set(BULWARK_LUA_LIBRARIES "")
set(_lua_variables BULWARK_LUA_HEADERS)
foreach(_name IN ITEMS lua5.1-cjson lua5.1-bitop lua5.1)
  find_library(BULWARK_ARCHIVE_${_name} lib${_name}.a)
  list(APPEND BULWARK_LUA_LIBRARIES ${BULWARK_ARCHIVE_${_name}})
  list(APPEND _lua_variables BULWARK_ARCHIVE_${_name})
endforeach()

include(FindPackageHandleStandardArgs)
find_package_handle_standard_args(BulwarkLua REQUIRED_VARS ${_lua_variables})
