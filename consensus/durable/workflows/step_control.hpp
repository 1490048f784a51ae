// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <stop_token>
#include <string>

namespace bulwark::consensus::workflows {

/// Lets a run ask the thread of a step to stop, and notices if it does not. It is thread-safe.
class step_control {
 public:
  // The step's thread calls these.
  void enter_function();
  void leave_function();
  [[nodiscard]] std::stop_token token();

  // The run calls these.
  [[nodiscard]] bool is_token_in_use() const { return is_token_in_use_; }
  void request_stop() { source_.request_stop(); }
  /// Nobody waits for the step any more. It is listed among the abandoned steps until its function returns.
  void abandon(std::string description);

 private:
  enum class phase : std::uint8_t { outside, in_function, abandoned };

  std::stop_source source_;
  std::atomic<phase> phase_ = phase::outside;
  std::atomic<bool> is_token_in_use_ = false;
};

}  // namespace bulwark::consensus::workflows
