// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/core/policy_options.hpp"
#include "bulwark/actors/packed.hpp"
#include "bulwark/consensus/core/job_messages.hpp"

/// A job's worker exchanges these messages with its node. Between processes, their values have their schemas
/// embedded. This header is internal and is not installed.
namespace bulwark::consensus::attempts {

struct attempt_result {
  jobs::attempt_outcome how = jobs::attempt_outcome::succeeded;
  packed output{};
  std::string problem{};
  call_verdict verdict = call_verdict::succeeded;
  std::int64_t retry_after_ms = 0;  ///< A policy has postponed the attempt by this time.
};

struct process_attempt {
  using answer = attempt_result;
  packed input{};
  std::string id{};
  std::uint32_t number = 0;
  std::uint64_t token = 0;
};

}  // namespace bulwark::consensus::attempts

BULWARK_MESSAGES_UNREGISTERED(bulwark::consensus::attempts, 16, attempt_result, process_attempt)
