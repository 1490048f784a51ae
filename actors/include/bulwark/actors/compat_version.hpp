// SPDX-License-Identifier: BSD-3-Clause
#pragma once

// Includes the implementation of compat.hpp for the installed version of CAF.

#include <caf/config.hpp>

#if CAF_MAJOR_VERSION == 0 && CAF_MINOR_VERSION == 17
#include "bulwark/actors/compat_0_17.hpp"
#elif CAF_MAJOR_VERSION == 1 && CAF_MINOR_VERSION >= 1
#include "bulwark/actors/compat_1.hpp"
#else
#error "bulwark needs CAF 0.17, or CAF 1.1 or a later 1.x"
#endif
