// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>

#include "bulwark/parts/http_routes.hpp"
#include "responses/response_table.hpp"
#include "sealed_responses.hpp"

namespace bulwark::fronts {

using consensus::responses::begin_once, consensus::responses::end_once, consensus::responses::given_answer,
    consensus::responses::key_verdict, consensus::responses::stored_responses;

/// Starts `work` unless `state` knows the key. In that case, the stored response is returned.
[[nodiscard]] later<http_answer> answer_once(const caf::actor& state, begin_once request,
                                             const later<http_answer>& work, const response_seal& seal);

/// `work` answers with a sink for the body. The key then applies only to the sink's last step, so an upload
/// that breaks off can be repeated.
[[nodiscard]] later<http_answer> finish_upload_once(const caf::actor& state, const begin_once& request,
                                                    const later<http_answer>& work,
                                                    const response_seal& seal);

}  // namespace bulwark::fronts
