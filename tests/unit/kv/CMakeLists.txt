# SPDX-License-Identifier: BSD-3-Clause
find_package(CAF REQUIRED COMPONENTS core)

add_library(bulwark_kv_test_kit STATIC loopback_client.cpp random_talker.cpp scripts.cpp)
target_include_directories(bulwark_kv_test_kit PUBLIC ${CMAKE_CURRENT_SOURCE_DIR})
target_link_libraries(bulwark_kv_test_kit PUBLIC bulwark::kv_core)

bulwark_test(kv_core_test
  LABELS fast
  DEPENDS bulwark_kv_test_kit
  SOURCES conversation_test.cpp conversation_pauses_test.cpp hash_index_test.cpp machine_test.cpp request_parser_test.cpp saved_machine_test.cpp
    subscriber_counts_test.cpp transaction_test.cpp conversation_transactions_test.cpp)

add_library(bulwark_kv_front_rig STATIC front_rig.cpp)
target_link_libraries(bulwark_kv_front_rig PUBLIC bulwark_kv_test_kit bulwark::consensus bulwark::kv)

bulwark_test(kv_front_test
  LABELS fast
  DEPENDS bulwark_kv_front_rig
  SOURCES front_test.cpp front_bundles_test.cpp front_connections_test.cpp front_expiry_test.cpp front_pauses_test.cpp
    front_transactions_test.cpp io_loop_test.cpp traffic_meter_test.cpp)
target_include_directories(kv_front_test PRIVATE "${PROJECT_SOURCE_DIR}/apps/kv")

bulwark_test(kv_redis_comparison_test
  LABELS fast
  DEPENDS bulwark_kv_front_rig
  SOURCES redis_comparison_test.cpp redis_process.cpp)

add_library(bulwark_kv_store_rig STATIC store_rig.cpp)
target_include_directories(bulwark_kv_store_rig PRIVATE "${PROJECT_SOURCE_DIR}/apps/kv")
target_link_libraries(bulwark_kv_store_rig PUBLIC bulwark_kv_test_kit bulwark::kv)

bulwark_test(kv_store_test
  LABELS fast
  DEPENDS bulwark_kv_store_rig
  SOURCES dump_test.cpp every_command_test.cpp eviction_test.cpp expiry_test.cpp scan_test.cpp script_limits_test.cpp store_versions_test.cpp
    command_budget_test.cpp stopped_scripts_test.cpp store_rules_test.cpp subscription_order_test.cpp users_test.cpp)

bulwark_test(kv_types_test TIMEOUT 600
  LABELS fast
  DEPENDS bulwark_kv_store_rig
  SOURCES blocking_test.cpp collections_test.cpp element_sequence_test.cpp redis_process.cpp types_comparison_test.cpp)
target_include_directories(kv_types_test PRIVATE "${PROJECT_SOURCE_DIR}/apps/kv/core")

foreach(library IN ITEMS bulwark_kv_front_rig bulwark_kv_store_rig)
  target_compile_options(${library} PRIVATE ${BULWARK_TEST_OPTIMIZATION})
endforeach()
