# SPDX-License-Identifier: BSD-3-Clause
find_package(CAF REQUIRED COMPONENTS core io)
find_package(OpenSSL 3.0 REQUIRED)
find_package(spdlog REQUIRED)

bulwark_test(link_test LABELS fast
  DEPENDS bulwark::actors CAF::io spdlog::spdlog
  SOURCES link_credit_test.cpp link_node.cpp link_test.cpp unanswered_dials_test.cpp wire_test.cpp
          connector_test.cpp shared_output_test.cpp lane_test.cpp tcp_dialler_test.cpp tcp_listener_test.cpp
          tcp_policy_test.cpp tcp_scribe_test.cpp unreached_peers_test.cpp packet_frames_test.cpp
          frame_taker_test.cpp
  PCH <caf/all.hpp>)
# The messages between links are no public header, but what a peer could send.
target_include_directories(link_test PRIVATE "${PROJECT_SOURCE_DIR}/actors")

bulwark_test(tls_test LABELS fast
  DEPENDS bulwark::actors CAF::io OpenSSL::SSL OpenSSL::Crypto spdlog::spdlog
  SOURCES link_node.cpp tls_credentials_test.cpp tls_session_test.cpp tls_test.cpp
  PCH <caf/all.hpp>)
# An endpoint whose files are not judged is no public thing.
target_include_directories(tls_test PRIVATE "${PROJECT_SOURCE_DIR}/actors")

bulwark_test(heartbeat_monitor_test LABELS fast
  DEPENDS bulwark::testkit
  SOURCES heartbeat_monitor_test.cpp heartbeat_vitals_test.cpp heartbeat_rings_test.cpp
  PCH <caf/all.hpp>)
