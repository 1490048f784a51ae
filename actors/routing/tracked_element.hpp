// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/mailbox_element.hpp>
#include <memory>
#include <utility>

#include "runtime/wrapped_element.hpp"
#include "worker_slot.hpp"

namespace bulwark {

/// A message on its way to a worker that tells when it is done with it. Wherever it is destroyed, it is
/// finished: after being handled; with the mailbox of a worker that ended, or in front of its closed door.
class tracked_element final : public wrapped_element {
 public:
  tracked_element(caf::mailbox_element_ptr inner, worker_slot& slot, instant sent_at)
      : wrapped_element{std::move(inner)}, slot_{slot}, sent_at_{sent_at} {}

  /// One that was tallied before: nothing else keeps its slot.
  tracked_element(caf::mailbox_element_ptr inner, std::shared_ptr<worker_slot> slot)
      : tracked_element{std::move(inner), *slot, instant{}} {
    keeps_ = std::move(slot);
  }

  ~tracked_element() override {
    inner_.reset();
    slot_.count(handled_);
    slot_.follow_up(handled_);
    if (!keeps_) slot_.release();
  }

  /// The worker went through it without failing.
  void handled(instant now) noexcept {
    handled_ = true;
    if (sent_at_ != instant{}) slot_.observe(now - sent_at_, now);
  }
  [[nodiscard]] bool timed() const noexcept { return sent_at_ != instant{}; }

 private:
  worker_slot& slot_;  ///< lives until this is finished
  instant sent_at_;
  bool handled_ = false;
  std::shared_ptr<worker_slot> keeps_{};
};

}  // namespace bulwark
