# SPDX-License-Identifier: BSD-3-Clause
# Upgrades and rollbacks between two versions of an application.
foreach(version IN ITEMS 1 2)
  bulwark_program(orders_v${version} DEPENDS bulwark::program SOURCES orders.cpp PCH <caf/all.hpp>)
  target_compile_definitions(orders_v${version} PRIVATE ORDERS_VERSION=${version})
endforeach()

bulwark_test(versions_test LABELS cluster TIMEOUT 180
  DEPENDS bulwark::cluster bulwark::load nlohmann_json::nlohmann_json
  SOURCES versions_test.cpp)
bulwark_test_paths(versions_test
  ORDERS_V1 "$<TARGET_FILE:orders_v1>" ORDERS_V2 "$<TARGET_FILE:orders_v2>")
add_dependencies(versions_test orders_v1 orders_v2)
