// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/message_id.hpp>
#include <cstdint>
#include <utility>

namespace bulwark {

class router_hub;

/// The message that a thread is bringing to a worker of a router, as long as this lives.
class brought_message {
 public:
  brought_message(const router_hub& by, caf::message_id what) noexcept
      : by_{&by}, request_{what.request_id().integer_value()}, outer_{std::exchange(open_, this)} {}
  ~brought_message() { open_ = outer_; }
  brought_message(const brought_message&) = delete;
  brought_message& operator=(const brought_message&) = delete;

  /// Whether this thread is bringing what is answered.
  [[nodiscard]] static bool is(const router_hub& by, caf::message_id answer) noexcept {
    const auto request = answer.request_id().integer_value();
    for (const auto* one = open_; one; one = one->outer_)
      if (one->by_ == &by && one->request_ == request) return true;
    return false;
  }

 private:
  static inline constinit thread_local const brought_message* open_ = nullptr;

  const router_hub* const by_;
  const std::uint64_t request_;
  const brought_message* const outer_;
};

}  // namespace bulwark
