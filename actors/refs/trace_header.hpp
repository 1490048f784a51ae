// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/trace_context.hpp"

namespace bulwark::request_tracing {

/// A gate puts the context before all other values of a request, and the fence on the other node removes it.
BULWARK_OBJECT(trace_context, BULWARK_FIELD(trace_high), BULWARK_FIELD(trace_low), BULWARK_FIELD(span),
               BULWARK_FIELD(is_sampled))

}  // namespace bulwark::request_tracing

CAF_BEGIN_TYPE_ID_BLOCK(bulwark_tracing, caf::first_custom_type_id + 118)
CAF_ADD_TYPE_ID(bulwark_tracing, (bulwark::request_tracing::trace_context))
CAF_END_TYPE_ID_BLOCK(bulwark_tracing)
BULWARK_DECLARE_BLOCK(bulwark_tracing)
