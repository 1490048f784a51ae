// SPDX-License-Identifier: BSD-3-Clause
#include "crash_handler.hpp"

#include <cxxabi.h>
#include <poll.h>
#include <sys/stat.h>
#include <ucontext.h>
#include <unistd.h>
#include <unwind.h>

#include <array>
#include <charconv>
#include <csetjmp>
#include <csignal>
#include <exception>

#include "bulwark/actors/handling_scope.hpp"
#include "bulwark/actors/trace_scope.hpp"
#include "code_address.hpp"

namespace bulwark::crashes {

namespace {

constexpr std::array fatal_signals{SIGSEGV, SIGBUS, SIGFPE, SIGILL, SIGABRT, SIGTRAP, SIGSYS};
constexpr int recorded_frames_max = 64;
/// A fault at most this far from the stack pointer counts as a stack overflow.
constexpr std::uintptr_t overflow_distance_max = 64u << 10;

constinit crash_output record_output{};
constinit std::array<struct sigaction, NSIG> earlier_actions{};
constinit std::terminate_handler earlier_terminate = nullptr;
constinit std::uint64_t own_executable = 0;
constinit pid_t installing_process = 0;
constinit std::atomic<bool> is_recording{false}, is_recorded{false};
/// This is null unless the thread is in std::terminate, and empty if it is there without an exception.
constinit thread_local const char* uncaught_type = nullptr;

/// This is set while the thread reads a stack, which may be corrupt.
constinit thread_local sigjmp_buf* after_unwinding = nullptr;

/// Each line is written at once, so that a second fault loses only the rest of the record.
class record_line {
 public:
  record_line(int record, std::string_view key) : record_{record} { append(key); }
  record_line(const record_line&) = delete;
  record_line& operator=(const record_line&) = delete;
  ~record_line() {
    text_[size_++] = '\n';
    static_cast<void>(!::write(record_, text_.data(), size_));
  }

  record_line& operator<<(std::string_view text) {
    append(" ");
    append(text);
    return *this;
  }
  record_line& operator<<(std::uint64_t number) {
    std::array<char, 16> digits{};
    return *this << std::string_view{digits.data(),
                                     std::to_chars(digits.begin(), digits.end(), number, 16).ptr};
  }

 private:
  void append(std::string_view text) {
    for (const char letter : text.substr(0, text_.size() - 1 - size_))
      text_[size_++] = letter == '\n' ? ' ' : letter;
  }

  const int record_;
  std::array<char, 1024> text_{};
  std::size_t size_ = 0;
};

void record_frames(int record) {
  struct walk {
    int record;
    int frames = 0;
  } state{record};
  const auto visit = [](_Unwind_Context* context, void* data) {
    auto& progress = *static_cast<walk*>(data);
    int is_interrupted = 0;
    const auto address = ::_Unwind_GetIPInfo(context, &is_interrupted);
    if (progress.frames == 0 && is_interrupted == 0) return _URC_NO_REASON;  // This is the handler itself.
    if (address == 0) return _URC_END_OF_STACK;
    // A return address may already belong to the next line.
    const auto code = portable_address(is_interrupted != 0 ? address : address - 1);
    record_line{progress.record, "frame"} << code.offset << code.module;
    return ++progress.frames < recorded_frames_max && code.module != "?" ? _URC_NO_REASON : _URC_END_OF_STACK;
  };
  ::_Unwind_Backtrace(visit, &state);
}

/// After a call through an invalid pointer, the unwinder can only begin at the caller.
void return_to_caller([[maybe_unused]] std::uintptr_t fault, [[maybe_unused]] mcontext_t& registers) {
#if defined(__x86_64__)
  if (static_cast<std::uintptr_t>(registers.gregs[REG_RIP]) == fault) {
    // NOLINTNEXTLINE(performance-no-int-to-ptr): a register holds the pointer
    registers.gregs[REG_RIP] = *reinterpret_cast<const greg_t*>(registers.gregs[REG_RSP]) - 1;
    registers.gregs[REG_RSP] += 8;
  }
#elif defined(__aarch64__)
  if (registers.pc == fault) registers.pc = registers.regs[30] - 4;
#endif
}

[[gnu::noinline]] void record_stack(int record, std::uintptr_t fault, mcontext_t& registers) {
  const auto original = registers;
  sigset_t faults;
  ::sigemptyset(&faults);
  ::sigaddset(&faults, SIGSEGV);
  ::sigaddset(&faults, SIGBUS);
  sigjmp_buf end;
  after_unwinding = &end;
  if (sigsetjmp(end, 1) == 0) {
    ::pthread_sigmask(SIG_UNBLOCK, &faults, nullptr);
    return_to_caller(fault, registers);
    record_frames(record);
  }
  ::pthread_sigmask(SIG_BLOCK, &faults, nullptr);
  after_unwinding = nullptr;
  registers = original;
}

bool is_stack_overflow([[maybe_unused]] std::uintptr_t fault, [[maybe_unused]] const mcontext_t& registers) {
#if defined(__x86_64__)
  return fault - static_cast<std::uintptr_t>(registers.gregs[REG_RSP]) + overflow_distance_max <
         2 * overflow_distance_max;
#elif defined(__aarch64__)
  return fault - registers.sp + overflow_distance_max < 2 * overflow_distance_max;
#else
  return false;
#endif
}

void write_record(const siginfo_t& info, mcontext_t& registers) {
  const int record = record_output.open();
  if (record < 0) return;
  record_line{record, "executable"} << own_executable;
  record_line{record, "signal"} << static_cast<std::uint64_t>(info.si_signo);
  const bool has_address =
      (info.si_signo == SIGSEGV || info.si_signo == SIGBUS) && info.si_code > 0 && info.si_code != SI_KERNEL;
  const auto fault = reinterpret_cast<std::uintptr_t>(info.si_addr);
  if (has_address) record_line{record, is_stack_overflow(fault, registers) ? "overflow" : "address"} << fault;
  if (info.si_code <= 0 && info.si_pid != ::getpid())
    record_line{record, "sender"} << static_cast<std::uint64_t>(info.si_pid);
  if (uncaught_type) record_line{record, "terminate"} << uncaught_type;
  if (const auto trace = request_tracing::current())
    record_line{record, "trace"} << trace.trace_high << trace.trace_low;
  if (const auto* handling = handling_scope::current()) {
    record_line{record, "actor"} << handling->actor();
    if (handling->work().empty()) {
      record_line{record, "type"} << handling->type();
    } else {
      record_line{record, "work"} << handling->work();
    }
  }
  record_stack(record, has_address ? fault : 0, registers);
  if (record_output.on_written) record_output.on_written(record);
}

void record_once(const siginfo_t& info, void* context) {
  if (::getpid() != installing_process) return;  // A forked child must not report in the name of its parent.
  if (!is_recording.exchange(true)) {
    write_record(info, static_cast<ucontext_t*>(context)->uc_mcontext);
    is_recorded = true;
  }
  // A second thread that crashes would end the process in the middle of the record.
  for (int waits = 0; !is_recorded && waits < 200; ++waits) ::poll(nullptr, 0, 10);
}

/// The signal then occurs again, so core dumps, sanitizers and the exit status are as without this handler.
void on_fatal_signal(int signal, siginfo_t* info, void* context) {
  if (after_unwinding) ::siglongjmp(*after_unwinding, 1);
  const int interrupted_errno = errno;
  record_once(*info, context);
  ::sigaction(signal, &earlier_actions[static_cast<std::size_t>(signal)], nullptr);
  const bool repeats_itself = info->si_code > 0 && signal != SIGTRAP && signal != SIGSYS;
  if (!repeats_itself) ::raise(signal);
  errno = interrupted_errno;
}

[[noreturn]] void on_terminate() {
  const auto* type = abi::__cxa_current_exception_type();
  uncaught_type = type ? type->name() : "";
  if (earlier_terminate) earlier_terminate();
  std::abort();
}

void handle_signal(int signal, void (*handler)(int, siginfo_t*, void*)) {
  struct sigaction action {};
  action.sa_sigaction = handler;
  action.sa_flags = SA_SIGINFO | SA_ONSTACK;
  ::sigfillset(&action.sa_mask);
  ::sigaction(signal, &action, &earlier_actions[static_cast<std::size_t>(signal)]);
}

}  // namespace

std::uint64_t executable_id() {
  struct stat file {};
  ::stat("/proc/self/exe", &file);
  return static_cast<std::uint64_t>(file.st_size) << 32 ^
         static_cast<std::uint64_t>(file.st_mtim.tv_sec ^ file.st_mtim.tv_nsec);
}

void install_crash_handler(crash_output output) {
  record_output = output;
  installing_process = ::getpid();
  if (handling_scope::needs_signal_stacks.exchange(true)) return;
  handling_scope::add_signal_stack();
  own_executable = executable_id();
  record_frames(-1);  // The unwinder initializes itself on its first use.
  earlier_terminate = std::set_terminate(on_terminate);
  for (const int signal : fatal_signals) handle_signal(signal, on_fatal_signal);
}

void record_stack_and_die(pthread_t thread) {
  handle_signal(SIGXCPU, [](int, siginfo_t* info, void* context) {
    record_once(*info, context);
    ::raise(SIGKILL);
  });
  ::pthread_kill(thread, SIGXCPU);
}

}  // namespace bulwark::crashes
