// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <mutex>

#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/core/attempt_limit.hpp"

namespace bulwark::detail {

/// Counts one attempt towards the attempt_limit of its process for as long as it exists.
class attempt_permit {
 public:
  attempt_permit(bool is_retry, instant now) : shared_{process_local<process_limit>().shared} {
    const std::lock_guard guard{shared_->mutex};
    is_granted_ = shared_->limit.begin(is_retry, process_shedding().queue_time, now);
  }
  ~attempt_permit() {
    const std::lock_guard guard{shared_->mutex};
    if (is_granted_) shared_->limit.end();
  }
  attempt_permit(const attempt_permit&) = delete;
  attempt_permit& operator=(const attempt_permit&) = delete;

  [[nodiscard]] bool is_granted() const { return is_granted_; }

  void on_step(consensus::attempt_limit::step kind, duration time) const {
    const std::lock_guard guard{shared_->mutex};
    shared_->limit.on_step(kind, time);
  }

 private:
  struct locked_limit {
    std::mutex mutex;
    consensus::attempt_limit limit;
  };
  /// A permit may outlive its simulated process.
  struct process_limit {
    std::shared_ptr<locked_limit> shared = std::make_shared<locked_limit>();
  };

  std::shared_ptr<locked_limit> shared_;
  bool is_granted_ = false;
};

}  // namespace bulwark::detail
