// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <ucontext.h>
#include <cstddef>
#include <functional>

namespace bulwark::detail {

/// Runs a function on its own stack. It may be resumed on any thread, and may suspend inside a `catch` block,
/// which Boost.Context does not allow. Destroying a suspended fiber frees its stack without unwinding it.
class fiber {
 public:
  /// The function must not throw. Throws std::system_error if there is no memory for the stack.
  explicit fiber(std::function<void()> function);
  ~fiber();
  fiber(const fiber&) = delete;
  fiber& operator=(const fiber&) = delete;

  /// Runs the function until it suspends or returns. @pre It has not returned.
  void resume();
  /// Only the function may call this.
  void suspend();
  [[nodiscard]] bool is_suspended() const { return is_suspended_; }
  /// Returns whether the caller runs on this fiber.
  [[nodiscard]] bool is_current() const;

 private:
  /// The Itanium C++ ABI keeps this for each thread, as `__cxa_eh_globals`.
  struct exception_state {
    void* caught = nullptr;
    unsigned uncaught = 0;
  };

  static void enter();
  void arrive(void* fake_stack);
  void leave(void** fake_stack);

  const std::function<void()> function_;
  char* const stack_;
  ucontext_t own_context_{};
  ucontext_t caller_context_{};
  exception_state exceptions_;
  const void* caller_stack_ = nullptr;
  std::size_t caller_stack_bytes_ = 0;
  void* sanitizer_fiber_ = nullptr;
  void* sanitizer_caller_ = nullptr;
  bool is_suspended_ = false;
};

}  // namespace bulwark::detail
