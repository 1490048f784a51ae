// SPDX-License-Identifier: BSD-3-Clause
#include "machine_line.hpp"

#include <mutex>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/system_actor.hpp"

namespace bulwark::consensus {

struct errand {
  std::mutex mutex;                              ///< held during the calls
  std::function<machine_line::replies()> calls;  ///< none: given up
};

namespace {

struct run_errand {
  std::shared_ptr<errand> which;
};

struct errand_done {
  machine_line::replies all;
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
      return errand_done{what.which->calls ? what.which->calls() : machine_line::replies{}};
    }};
  }
};

}  // namespace

bool machine_line::admits(std::size_t packet_bytes) {
  if (is_empty()) return true;
  if (admitted_bytes_ + packet_bytes > admitted_bytes_max) return false;
  admitted_bytes_ += packet_bytes;
  waiting_.emplace_back([this, packet_bytes] { admitted_bytes_ -= packet_bytes; });
  return true;
}

void machine_line::lend(std::function<replies()> calls, std::function<void(replies)> back) {
  BULWARK_INVARIANT(!lent_);
  if (!borrower_) borrower_ = self_.system().spawn<borrower>();
  lent_ = std::make_shared<errand>();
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

void machine_line::give_up() {
  if (lent_) {
    const std::lock_guard lock{lent_->mutex};
    lent_->calls = nullptr;
  }
  waiting_.clear();
  borrower_ = nullptr;
}

}  // namespace bulwark::consensus
