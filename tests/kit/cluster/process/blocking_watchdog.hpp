// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <condition_variable>
#include <cstdint>
#include <functional>
#include <mutex>
#include <string>
#include <thread>

#include "bulwark/actors/core/time.hpp"

namespace bulwark::testkit::detail {

/// Detects code that blocks the only thread of a test cluster. If the code returns late, run() throws. If it
/// has not returned after three times the timeout, nothing can continue, so the test program fails and exits.
class blocking_watchdog {
 public:
  blocking_watchdog(duration timeout, std::uint64_t seed);

  /// `describe` names the code. The watchdog's thread calls it while the code is blocked.
  template <class Work>
  void run(const std::function<std::string()>& describe, Work work) {
    begin(describe);
    try {
      work();
    } catch (...) {
      end();
      throw;
    }
    end();
  }

 private:
  void begin(const std::function<std::string()>& describe);
  void end();
  void watch(const std::stop_token& stop);

  const duration timeout_;
  const std::uint64_t seed_;
  std::mutex mutex_;
  std::condition_variable_any stopped_;
  const std::function<std::string()>* describe_ = nullptr;
  int samples_ = 0;
  std::string problem_;
  std::jthread thread_;
};

}  // namespace bulwark::testkit::detail
