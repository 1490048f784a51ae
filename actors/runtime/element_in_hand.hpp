// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/config.hpp>

// How a service_actor holds the message that it is at. Both have:
//
//   with_receipt(element, arguments...)   the element with a work_receipt, which ends with it
//   element_in_hand                       stands around the handling of any element
//   hear_answer(actor, answer, consume)   has `consume` take an answer, and notices that no handler takes it
#if CAF_MAJOR_VERSION == 0
#include "caf_0_17/element_in_hand.hpp"
#else
#include "caf_1/element_in_hand.hpp"
#endif
