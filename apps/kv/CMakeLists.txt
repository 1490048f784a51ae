# SPDX-License-Identifier: BSD-3-Clause
add_subdirectory(core)
find_package(CAF REQUIRED COMPONENTS core)
find_package(OpenSSL 3.0 REQUIRED)
find_package(BulwarkLua REQUIRED)

bulwark_library(kv
  DEPENDS bulwark::kv_core CAF::core
  PRIVATE_DEPENDS bulwark::actors bulwark::consensus OpenSSL::SSL OpenSSL::Crypto ${BULWARK_LUA_LIBRARIES}
  HEADERS
    include/bulwark/kv/front.hpp
    include/bulwark/kv/lua_engine.hpp
    include/bulwark/kv/traffic_meter.hpp
  SOURCES
    lua/lua_box.cpp
    lua/lua_engine.cpp
    lua/lua_libraries.cpp
    lua/lua_msgpack.cpp
    lua/lua_patterns.cpp
    lua/lua_replies.cpp
    lua/lua_struct.cpp
    src/connection.cpp
    src/connection_end.cpp
    src/digests.cpp
    src/front.cpp
    src/io_loop.cpp
    src/monitors.cpp
    src/service_shared.cpp
    src/session.cpp
    src/silence.cpp
    src/tcp_server.cpp
    src/tls_clients.cpp
    src/traffic_meter.cpp
  PCH <caf/all.hpp>)
target_include_directories(bulwark_kv SYSTEM PRIVATE ${BULWARK_LUA_HEADERS})

# Its header of the kernel is at odds with the one of the C library that others include.
set_source_files_properties(src/silence.cpp PROPERTIES SKIP_UNITY_BUILD_INCLUSION ON SKIP_PRECOMPILE_HEADERS ON)
