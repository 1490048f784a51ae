// SPDX-License-Identifier: BSD-3-Clause
#include "answer_watch.hpp"

namespace bulwark::fronts {

namespace {

/// A future that keeps its deadline gets to report first, because it may know that nothing was done.
constexpr duration answer_grace = std::chrono::milliseconds{500};

}  // namespace

answer_watch::answer_watch(duration limit)
    : limit_{std::min<duration>(limit, std::chrono::years{1}) + answer_grace} {}

std::list<answer_watch::pending_answer>::iterator answer_watch::add(
    service_actor* actor, std::function<void(const caf::error&)> fail) {
  pending_.push_back({actor->clock().now() + limit_, std::move(fail)});
  set_timer(actor);
  return std::prev(pending_.end());
}

void answer_watch::set_timer(service_actor* actor) {
  if (pending_.empty() || std::exchange(has_timer_, true)) return;
  detail::wait_then(actor, pending_.front().due - actor->clock().now(),
                    [this, watch = weak_from_this(), actor] {
                      const auto self = watch.lock();
                      if (!self) return;
                      while (!pending_.empty() && pending_.front().due <= actor->clock().now()) {
                        const auto overdue = std::move(pending_.front());
                        pending_.pop_front();
                        overdue.fail(caf::make_error(caf::sec::request_timeout));
                      }
                      has_timer_ = false;
                      set_timer(actor);
                    });
}

}  // namespace bulwark::fronts
