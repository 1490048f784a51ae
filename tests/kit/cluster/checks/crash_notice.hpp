// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <unistd.h>
#include <array>
#include <csignal>
#include <string>

namespace bulwark::testkit::detail {

/// Prints a text if the program crashes during the lifetime of this object. Only one may exist at a time.
class crash_notice {
 public:
  explicit crash_notice(std::string text) : text_{std::move(text)} {
    active = this;
    struct sigaction action {};
    action.sa_handler = on_signal;
    for (std::size_t index = 0; index < signals.size(); ++index)
      ::sigaction(signals[index], &action, &previous_[index]);
  }

  ~crash_notice() { restore_handlers(); }
  crash_notice(const crash_notice&) = delete;
  crash_notice& operator=(const crash_notice&) = delete;

 private:
  static constexpr std::array signals{SIGABRT, SIGSEGV, SIGFPE};
  static inline const crash_notice* active = nullptr;

  /// After this returns, the signal recurs and reaches the previous handler.
  static void on_signal(int) {
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, active->text_.data(), active->text_.size());
    active->restore_handlers();
  }

  void restore_handlers() const {
    for (std::size_t index = 0; index < signals.size(); ++index)
      ::sigaction(signals[index], &previous_[index], nullptr);
  }

  const std::string text_;
  std::array<struct sigaction, signals.size()> previous_{};
};

}  // namespace bulwark::testkit::detail
