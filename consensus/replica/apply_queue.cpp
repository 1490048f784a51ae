// SPDX-License-Identifier: BSD-3-Clause
#include "apply_queue.hpp"

#include <mutex>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/system_actor.hpp"

namespace bulwark::consensus {

struct offloaded_call {
  std::mutex mutex;                             ///< The worker holds this lock during the calls.
  std::function<apply_queue::replies()> calls;  ///< This is empty after cancellation.
};

namespace {

struct offload_request {
  std::shared_ptr<offloaded_call> call;
};

struct offload_response {
  apply_queue::replies replies;
};

}  // namespace
}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::offload_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::offload_response)

namespace bulwark::consensus {
namespace {

class offload_worker final : public system_actor {
 public:
  using system_actor::system_actor;

  const char* name() const override { return "bulwark.replica.borrower"; }

  caf::behavior make_behavior() override {
    return {[](const offload_request& offloaded) {
      const std::lock_guard lock{offloaded.call->mutex};
      return offload_response{offloaded.call->calls ? offloaded.call->calls() : apply_queue::replies{}};
    }};
  }
};

}  // namespace

bool apply_queue::try_reserve(std::size_t packet_bytes) {
  if (is_idle()) return true;
  if (reserved_bytes_ + packet_bytes > reserved_bytes_max) return false;
  reserved_bytes_ += packet_bytes;
  waiting_.emplace_back([this, packet_bytes] { reserved_bytes_ -= packet_bytes; });
  return true;
}

void apply_queue::offload(std::function<replies()> calls, std::function<void(replies)> on_done) {
  BULWARK_INVARIANT(!offloaded_);
  if (!worker_) worker_ = self_.system().spawn<offload_worker>();
  offloaded_ = std::make_shared<offloaded_call>();
  offloaded_->calls = std::move(calls);
  self_.request(worker_, caf::infinite, offload_request{offloaded_})
      .then(
          [this, on_done = std::move(on_done)](offload_response& response) {
            offloaded_.reset();
            on_done(std::move(response.replies));
            run_waiting();
          },
          [this](caf::error& error) { self_.quit(std::move(error)); });
}

void apply_queue::set_paused(bool is_paused) {
  if (std::exchange(is_paused_, is_paused) && !is_paused) run_waiting();
}

void apply_queue::run_waiting() {
  while (!offloaded_ && !is_paused_ && !waiting_.empty()) {
    const auto next = std::move(waiting_.front());
    waiting_.pop_front();
    next();
  }
}

void apply_queue::cancel() {
  if (offloaded_) {
    const std::lock_guard lock{offloaded_->mutex};
    offloaded_->calls = nullptr;
  }
  waiting_.clear();
  worker_ = nullptr;
}

}  // namespace bulwark::consensus
