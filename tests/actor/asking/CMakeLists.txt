# SPDX-License-Identifier: BSD-3-Clause
bulwark_test(asking_test LABELS fast
  DEPENDS bulwark::testkit
  SOURCES declared_messages_test.cpp later_test.cpp
  PCH <caf/all.hpp>)
