// SPDX-License-Identifier: BSD-3-Clause
#include "apply_queue.hpp"

#include <mutex>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/system_actor.hpp"

namespace bulwark::consensus {

struct offloaded_call {
  std::mutex mutex;                             ///< held during the calls
  std::function<apply_queue::replies()> calls;  ///< none: given up
};

namespace {

struct run_errand {
  std::shared_ptr<offloaded_call> which;
};

struct errand_done {
  apply_queue::replies all;
};

}  // namespace
}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::run_errand)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::errand_done)

namespace bulwark::consensus {
namespace {

class borrower final : public system_actor {
 public:
  using system_actor::system_actor;

  const char* name() const override { return "bulwark.replica.borrower"; }

  caf::behavior make_behavior() override {
    return {[](const run_errand& what) {
      const std::lock_guard lock{what.which->mutex};
      return errand_done{what.which->calls ? what.which->calls() : apply_queue::replies{}};
    }};
  }
};

}  // namespace

bool apply_queue::admits(std::size_t packet_bytes) {
  if (is_empty()) return true;
  if (admitted_bytes_ + packet_bytes > admitted_bytes_max) return false;
  admitted_bytes_ += packet_bytes;
  waiting_.emplace_back([this, packet_bytes] { admitted_bytes_ -= packet_bytes; });
  return true;
}

void apply_queue::lend(std::function<replies()> calls, std::function<void(replies)> back) {
  BULWARK_INVARIANT(!lent_);
  if (!borrower_) borrower_ = self_.system().spawn<borrower>();
  lent_ = std::make_shared<offloaded_call>();
  lent_->calls = std::move(calls);
  self_.request(borrower_, caf::infinite, run_errand{lent_})
      .then(
          [this, back = std::move(back)](errand_done& done) {
            lent_.reset();
            back(std::move(done.all));
            while (!lent_ && !waiting_.empty()) {
              const auto next = std::move(waiting_.front());
              waiting_.pop_front();
              next();
            }
          },
          [this](caf::error& why) { self_.quit(std::move(why)); });
}

void apply_queue::give_up() {
  if (lent_) {
    const std::lock_guard lock{lent_->mutex};
    lent_->calls = nullptr;
  }
  waiting_.clear();
  borrower_ = nullptr;
}

}  // namespace bulwark::consensus
