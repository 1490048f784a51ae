// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/handling_scope.hpp"

#include <sys/mman.h>

#include <csignal>

namespace bulwark {

namespace {

class signal_stack {
 public:
  signal_stack() {
    // Sanitizers and language runtimes install their own.
    if (stack_t present{}; ::sigaltstack(nullptr, &present) != 0 || present.ss_flags != SS_DISABLE) return;
    memory_ = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    const stack_t stack{.ss_sp = memory_, .ss_flags = 0, .ss_size = bytes};
    if (memory_ != MAP_FAILED) ::sigaltstack(&stack, nullptr);
  }
  signal_stack(const signal_stack&) = delete;
  signal_stack& operator=(const signal_stack&) = delete;

  ~signal_stack() {
    const stack_t none{.ss_sp = nullptr, .ss_flags = SS_DISABLE, .ss_size = 0};
    if (memory_ != MAP_FAILED && ::sigaltstack(&none, nullptr) == 0) ::munmap(memory_, bytes);
  }

 private:
  static constexpr std::size_t bytes = 128u << 10;

  void* memory_ = MAP_FAILED;
};

}  // namespace

void handling_scope::add_signal_stack() noexcept {
  thread_local const signal_stack stack;
  has_signal_stack = true;
}

}  // namespace bulwark
