// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <string_view>
#include <utility>

#include "bulwark/actors/compat.hpp"

// This header is internal and is not installed.

namespace bulwark {

/// Tells a crash report what this thread is doing. The accessors are async-signal-safe.
class handling_scope {
 public:
  /// The crash handler sets this. It needs a stack of its own to report a stack overflow.
  static inline constinit std::atomic<bool> needs_signal_stacks{false};

  /// The type of a response would mislead, because a timer arrives as an error.
  handling_scope(const char* actor, detail::part_type type, bool is_response) noexcept
      : actor_{actor},
        type_{std::move(type)},
        work_{is_response ? "an answer or a timer" : std::string_view{}} {
    if (!has_signal_stack && needs_signal_stacks.load(std::memory_order_relaxed)) add_signal_stack();
  }
  /// Names the application's work within a message of the library, such as the kind of a job.
  explicit handling_scope(std::string_view work) noexcept
      : actor_{outer_ ? outer_->actor_ : ""}, work_{work} {}
  handling_scope(const handling_scope&) = delete;
  handling_scope& operator=(const handling_scope&) = delete;
  ~handling_scope() { innermost = outer_; }

  /// Returns null outside handlers.
  [[nodiscard]] static const handling_scope* current() noexcept { return innermost; }
  [[nodiscard]] const char* actor() const noexcept { return actor_; }
  [[nodiscard]] std::string_view work() const noexcept { return work_; }
  /// Returns the type of the message, which may be mangled.
  [[nodiscard]] std::string_view type() const noexcept;

  /// Gives this thread a stack for signal handlers, unless it has one.
  static void add_signal_stack() noexcept;

 private:
  static inline constinit thread_local const handling_scope* innermost = nullptr;
  static inline constinit thread_local bool has_signal_stack = false;

  const handling_scope* const outer_ = std::exchange(innermost, this);
  const char* const actor_;
  const detail::part_type type_{};
  const std::string_view work_{};
};

}  // namespace bulwark
