# SPDX-License-Identifier: BSD-3-Clause
add_subdirectory(asking)
add_subdirectory(routing)
add_subdirectory(supervision)
add_subdirectory(links)
add_subdirectory(scheduler)
add_subdirectory(consensus)
add_subdirectory(services)
add_subdirectory(kit)
