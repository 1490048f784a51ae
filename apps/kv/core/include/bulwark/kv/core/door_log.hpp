// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// Programs of release 0.2.0 include the header under this name.
#include "bulwark/kv/core/auth_throttle.hpp"
