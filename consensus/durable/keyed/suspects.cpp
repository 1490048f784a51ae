// SPDX-License-Identifier: BSD-3-Clause
#include "suspects.hpp"

#include <mutex>

#include "bulwark/actors/link_loss.hpp"
#include "bulwark/actors/policy_errors.hpp"
#include "bulwark/actors/request_outcome.hpp"
#include "bulwark/actors/simulated_process.hpp"

namespace bulwark::consensus {

namespace {

struct isolated_suspect {
  std::mutex mutex;
  std::uint64_t id = 0;
  std::weak_ptr<const void> isolation;
};

}  // namespace

bool is_node_loss(const caf::error& error) {
  return error == caf::exit_reason::remote_link_unreachable ||
         (error == caf::sec::request_receiver_down &&
          bulwark::detail::text_without_mark(error) == error_text(caf::sec::request_receiver_down) &&
          has_just_lost_link());
}

attempt_failure classify_failure(const caf::error& error) {
  if (is_node_loss(error)) return attempt_failure::node_lost;
  if (outcome_of(error) == request_outcome::not_done || error == caf::sec::request_timeout)
    return attempt_failure::not_handled;
  return attempt_failure::handled;
}

std::shared_ptr<const void> isolate_suspect(const std::shared_ptr<std::atomic<bool>>& runs_suspect,
                                            std::uint64_t id) {
  auto& current = process_local<isolated_suspect>();
  const std::lock_guard guard{current.mutex};
  // A transaction may call several keys of this node at once.
  if (auto shared = current.isolation.lock(); shared && current.id == id) return shared;
  if (runs_suspect->exchange(true)) return nullptr;
  std::shared_ptr<const void> isolation{runs_suspect.get(),
                                        [runs_suspect](const void*) { *runs_suspect = false; }};
  current.id = id;
  current.isolation = isolation;
  return isolation;
}

}  // namespace bulwark::consensus
