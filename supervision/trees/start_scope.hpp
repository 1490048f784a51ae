// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <memory>
#include <string_view>
#include <utility>

#include "bulwark/actors/child_name.hpp"
#include "bulwark/actors/mandate.hpp"

namespace bulwark {

/// Stands around a start function and tells what is made in there for which supervisor and child. It may
/// hang, and go on when that one has been given up and its successor is at work.
///
/// Thread-safety: belongs to the thread that made it. May be nested.
class start_scope {
 public:
  /// `child`: its id, which outlives the scope.
  start_scope(std::shared_ptr<const mandate> by, std::string_view child) noexcept
      : by_{std::move(by)},
        child_{child},
        outer_{std::exchange(open_, this)},
        outer_child_{std::exchange(child_being_started, child)} {}
  ~start_scope() {
    child_being_started = outer_child_;
    open_ = outer_;
  }
  start_scope(const start_scope&) = delete;
  start_scope& operator=(const start_scope&) = delete;

  /// The mandate of the supervisor that starts a child in this thread; null if none does.
  [[nodiscard]] static std::shared_ptr<const mandate> present() { return open_ ? open_->by_ : nullptr; }

  /// The id of the child that is started in this thread, of a pool "template:3"; empty if none is.
  [[nodiscard]] static std::string_view child() { return open_ ? open_->child_ : std::string_view{}; }

 private:
  static inline constinit thread_local start_scope* open_ = nullptr;

  const std::shared_ptr<const mandate> by_;
  const std::string_view child_;
  start_scope* const outer_;
  const std::string_view outer_child_;
};

}  // namespace bulwark
