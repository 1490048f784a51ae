# SPDX-License-Identifier: BSD-3-Clause
add_subdirectory(core)
find_package(CAF REQUIRED COMPONENTS core)
find_package(OpenSSL 3.0 REQUIRED)
find_package(BulwarkLua REQUIRED)

bulwark_library(kv
  DEPENDS bulwark::kv_core CAF::core
  PRIVATE_DEPENDS bulwark::actors bulwark::consensus OpenSSL::SSL OpenSSL::Crypto
  HEADERS
    include/bulwark/kv/front.hpp
    include/bulwark/kv/lua_engine.hpp
    include/bulwark/kv/traffic_meter.hpp
  SOURCES
    lua/lua_engine.cpp
    lua/lua_libraries.cpp
    lua/lua_msgpack.cpp
    lua/lua_patterns.cpp
    lua/lua_replies.cpp
    lua/lua_sandbox.cpp
    lua/lua_struct.cpp
    lua/lua_work_meter.cpp
    src/cluster_clients.cpp
    src/cluster_subscribers.cpp
    src/connection.cpp
    src/connection_end.cpp
    src/digests.cpp
    src/front.cpp
    src/io_loop.cpp
    src/monitors.cpp
    src/round_mail.cpp
    src/service_shared.cpp
    src/service_subscriptions.cpp
    src/session.cpp
    src/silence.cpp
    src/tcp_server.cpp
    src/tls_clients.cpp
    src/traffic_meter.cpp
  PCH <caf/all.hpp>)
target_include_directories(bulwark_kv SYSTEM PRIVATE ${BULWARK_LUA_HEADERS})

# Lua has no hooks for the work within an instruction. So it is linked here into one object, in which its calls of these symbols go to
# lua/lua_work_meter.cpp. No other code of a program is affected.
set(lua_wrapped luaS_newlstr luaO_str2d luaH_get luaH_set luaH_next luaT_gettm luaD_precall luaD_poscall
  strcoll malloc realloc free stdin stdout stderr)
set(lua_roots lua_newstate luaS_resize luaopen_base luaopen_table luaopen_math luaopen_string luaopen_bit luaopen_cjson)
list(TRANSFORM lua_wrapped PREPEND -Wl,--wrap=)
list(TRANSFORM lua_roots PREPEND -Wl,--undefined=)
# The compiler runs the linker, because lld does not infer the architecture from archives alone.
add_custom_command(OUTPUT lua_runtime.o
  COMMAND "${CMAKE_CXX_COMPILER}" -r -nostdlib -o lua_runtime.o ${lua_wrapped} ${lua_roots} ${BULWARK_LUA_LIBRARIES}
  DEPENDS ${BULWARK_LUA_LIBRARIES}
  VERBATIM)
target_sources(bulwark_kv PRIVATE "${CMAKE_CURRENT_BINARY_DIR}/lua_runtime.o")

# Its header of the kernel is at odds with the one of the C library that others include.
set_source_files_properties(src/silence.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
