// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/config.hpp>

// A service_actor accesses its current message through these names, which exist for both versions of CAF:
//
//   with_receipt(element, arguments...)   attaches a work_receipt, which is destroyed with the element
//   element_in_hand                       is a scope around the handling of any element
//   hear_answer(actor, answer, consume)   passes an answer to `consume`, and detects if no handler accepts it
#if CAF_MAJOR_VERSION == 0
#include "caf_0_17/element_in_hand.hpp"
#else
#include "caf_1/element_in_hand.hpp"
#endif
