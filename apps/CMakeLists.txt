# SPDX-License-Identifier: BSD-3-Clause
add_subdirectory(platform) # the framework that every application links
add_subdirectory(kv)       # the Redis-compatible store
add_subdirectory(bulwark)  # assembles the two into a node and a program
if(BULWARK_BUILD_APPS)
  add_subdirectory(load)     # a RESP client, a checked load, the demo
  add_subdirectory(bench)
  add_subdirectory(examples) # how to use the libraries; the tests run them
endif()
