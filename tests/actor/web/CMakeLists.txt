# SPDX-License-Identifier: BSD-3-Clause
find_package(OpenSSL 3.0 REQUIRED)
bulwark_test(web_test LABELS fast TIMEOUT 900 SLOW_CASES *_faults*
  DEPENDS bulwark::test_cluster bulwark_platform_internals OpenSSL::Crypto
  SOURCES access_test.cpp bodies_test.cpp client_test.cpp cluster_client_test.cpp configured_parts_test.cpp coroutines_test.cpp
    late_exceptions_test.cpp logins_test.cpp rest_test.cpp routing_test.cpp topics_test.cpp tracing_test.cpp transfers_test.cpp types_test.cpp
  PCH <caf/all.hpp>)
