# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(asking_test LABELS fast
  DEPENDS bulwark::testkit
  SOURCES coroutine_test.cpp declared_messages_test.cpp later_test.cpp
  PCH <caf/all.hpp>)
