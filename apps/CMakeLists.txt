# SPDX-License-Identifier: BSD-3-Clause
add_subdirectory(kv)       # the replicated key-value service: commands, RESP, client front
add_subdirectory(node)     # one node: its actors, its configuration, its control socket
add_subdirectory(cluster)  # the launcher of a local cluster, and what the command line asks of it
add_subdirectory(parts)    # what applications are made of: services, jobs with their command, fronts
add_subdirectory(bulwark)  # the program
if(BULWARK_BUILD_APPS)
  add_subdirectory(load)     # a RESP client, a checked load, the demo
  add_subdirectory(bench)
  add_subdirectory(examples) # how to use the libraries; the tests run them
endif()
