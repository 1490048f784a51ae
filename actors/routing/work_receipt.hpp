// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <utility>

#include "worker_slot.hpp"

namespace bulwark {

/// Goes with a message to a worker that tells when it is done with it. Wherever it is destroyed, that is
/// finished: after being handled; with the mailbox of a worker that ended, or in front of its closed door.
class work_receipt {
 public:
  work_receipt(worker_slot& slot, instant sent_at) : slot_{slot}, sent_at_{sent_at} {}

  /// Of one that was tallied before: nothing else keeps its slot.
  explicit work_receipt(std::shared_ptr<worker_slot> slot) : slot_{*slot}, keeps_{std::move(slot)} {}

  ~work_receipt() {
    slot_.count(handled_);
    slot_.follow_up(handled_);
    if (!keeps_) slot_.release();
  }
  work_receipt(const work_receipt&) = delete;
  work_receipt& operator=(const work_receipt&) = delete;

  /// The worker went through it without failing.
  void handled(instant now) noexcept {
    handled_ = true;
    if (timed()) slot_.observe(now - sent_at_, now);
  }
  [[nodiscard]] bool timed() const noexcept { return sent_at_ != instant{}; }

 private:
  worker_slot& slot_;  ///< lives until this is finished
  instant sent_at_{};
  bool handled_ = false;
  std::shared_ptr<worker_slot> keeps_{};
};

}  // namespace bulwark
