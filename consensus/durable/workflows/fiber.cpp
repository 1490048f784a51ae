// SPDX-License-Identifier: BSD-3-Clause
#include "fiber.hpp"

#include <cxxabi.h>
#include <sys/mman.h>
#include <cerrno>
#include <system_error>
#include <utility>
#include <vector>

// These are null unless the program runs with a sanitizer, which must be told about each switch of stacks.
// NOLINTBEGIN(bugprone-reserved-identifier,readability-identifier-naming): the sanitizers define these names
extern "C" {
[[gnu::weak]] void __sanitizer_start_switch_fiber(void** fake_stack, const void* bottom, std::size_t size);
[[gnu::weak]] void __sanitizer_finish_switch_fiber(void* fake_stack, const void** old_bottom,
                                                   std::size_t* old_size);
[[gnu::weak]] void __asan_unpoison_memory_region(const volatile void* address, std::size_t size);
[[gnu::weak]] void* __tsan_get_current_fiber();
[[gnu::weak]] void* __tsan_create_fiber(unsigned flags);
[[gnu::weak]] void __tsan_destroy_fiber(void* fiber);
[[gnu::weak]] void __tsan_switch_to_fiber(void* fiber, unsigned flags);
}
// NOLINTEND(bugprone-reserved-identifier,readability-identifier-naming)

namespace bulwark::detail {

namespace {

constexpr std::size_t stack_bytes = 1u << 20;
constexpr std::size_t guard_bytes = 64u << 10;

thread_local fiber* starting_fiber = nullptr;

/// Mapping and unmapping a stack costs more than a short run, so each thread keeps a few.
class stack_cache {
 public:
  stack_cache() = default;
  stack_cache(const stack_cache&) = delete;
  stack_cache& operator=(const stack_cache&) = delete;
  ~stack_cache() {
    for (auto* stack : stacks_) unmap(stack);
  }

  char* take() {
    if (stacks_.empty()) return map();
    auto* const stack = stacks_.back();
    stacks_.pop_back();
    return stack;
  }

  void put_back(char* stack) {
    constexpr std::size_t cached_max = 32;
    if (stacks_.size() == cached_max) return unmap(stack);
    stacks_.push_back(stack);
  }

 private:
  static char* map() {
    void* const memory = ::mmap(nullptr, guard_bytes + stack_bytes, PROT_READ | PROT_WRITE,
                                MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    if (memory == MAP_FAILED || ::mprotect(memory, guard_bytes, PROT_NONE) != 0)
      throw std::system_error{errno, std::generic_category(), "cannot allocate the stack of a workflow"};
    return static_cast<char*>(memory) + guard_bytes;
  }
  static void unmap(char* stack) { ::munmap(stack - guard_bytes, guard_bytes + stack_bytes); }

  std::vector<char*> stacks_;
};

thread_local stack_cache spare_stacks;

}  // namespace

fiber::fiber(std::function<void()> function) : function_{std::move(function)}, stack_{spare_stacks.take()} {
  ::getcontext(&own_context_);
  own_context_.uc_stack.ss_sp = stack_;
  own_context_.uc_stack.ss_size = stack_bytes;
  ::makecontext(&own_context_, &fiber::enter, 0);
  if (__tsan_create_fiber) sanitizer_fiber_ = __tsan_create_fiber(0);
}

fiber::~fiber() {
  if (__tsan_destroy_fiber) __tsan_destroy_fiber(sanitizer_fiber_);
  if (__asan_unpoison_memory_region) __asan_unpoison_memory_region(stack_, stack_bytes);
  spare_stacks.put_back(stack_);
}

bool fiber::is_current() const {
  const auto* const frame = static_cast<const char*>(__builtin_frame_address(0));
  return std::less_equal<>{}(stack_, frame) && std::less<>{}(frame, stack_ + stack_bytes);
}

void fiber::resume() {
  auto& thread_exceptions = *reinterpret_cast<exception_state*>(abi::__cxa_get_globals());
  std::swap(thread_exceptions, exceptions_);
  starting_fiber = this;
  is_suspended_ = false;
  void* fake_stack = nullptr;
  if (__sanitizer_start_switch_fiber) __sanitizer_start_switch_fiber(&fake_stack, stack_, stack_bytes);
  if (__tsan_switch_to_fiber) {
    sanitizer_caller_ = __tsan_get_current_fiber();
    __tsan_switch_to_fiber(sanitizer_fiber_, 0);
  }
  ::swapcontext(&caller_context_, &own_context_);
  if (__sanitizer_finish_switch_fiber) __sanitizer_finish_switch_fiber(fake_stack, nullptr, nullptr);
  std::swap(thread_exceptions, exceptions_);
}

void fiber::suspend() {
  is_suspended_ = true;
  void* fake_stack = nullptr;
  leave(&fake_stack);
  arrive(fake_stack);
}

void fiber::enter() {
  auto& self = *starting_fiber;
  self.arrive(nullptr);
  self.function_();
  self.leave(nullptr);
}

void fiber::arrive(void* fake_stack) {
  if (__sanitizer_finish_switch_fiber)
    __sanitizer_finish_switch_fiber(fake_stack, &caller_stack_, &caller_stack_bytes_);
}

void fiber::leave(void** fake_stack) {
  if (__sanitizer_start_switch_fiber)
    __sanitizer_start_switch_fiber(fake_stack, caller_stack_, caller_stack_bytes_);
  if (__tsan_switch_to_fiber) __tsan_switch_to_fiber(sanitizer_caller_, 0);
  ::swapcontext(&own_context_, &caller_context_);
}

}  // namespace bulwark::detail
