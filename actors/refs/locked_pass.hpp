// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <utility>
#include <vector>

namespace bulwark {

/// Stands before the lock under which a reference passes messages on. What comes back meanwhile, in the same
/// thread, as it was refused or dropped, gives a router something to do: that takes the lock of the router,
/// under which others look at the reference, and may send by the same reference again. So it is put off until
/// the lock is released.
///
/// Thread-safety: belongs to the thread that made it. Nested, the outer one does what the inner ones put off.
class locked_pass {
 public:
  locked_pass() noexcept : outer_{std::exchange(open_, this)} {}
  ~locked_pass() {
    open_ = outer_;
    for (auto& action : errands_)
      if (outer_)
        outer_->errands_.push_back(std::move(action));
      else
        action();
  }
  locked_pass(const locked_pass&) = delete;
  locked_pass& operator=(const locked_pass&) = delete;

  /// Whether this thread is within one.
  [[nodiscard]] static bool is_open() noexcept { return open_ != nullptr; }
  /// While it is.
  static void put_off(std::function<void()> action) { open_->errands_.push_back(std::move(action)); }

 private:
  static inline constinit thread_local locked_pass* open_ = nullptr;

  locked_pass* const outer_;
  std::vector<std::function<void()>> errands_;
};

}  // namespace bulwark
