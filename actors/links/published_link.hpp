// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <cstdint>
#include <memory>
#include <mutex>

#include "links/pacing/frame_pacer.hpp"

namespace bulwark {

/// What a link tells the other actors of its process; see load_shedding.hpp. It is thread-safe, and lives as
/// long as the process.
class published_link {
 public:
  [[nodiscard]] static published_link& of(std::uint32_t node, std::uint32_t peer);

  void set_pacer(const std::shared_ptr<frame_pacer>& pacer);
  /// Returns null without a connection.
  [[nodiscard]] std::shared_ptr<frame_pacer> pacer() const;

  std::atomic<bool> is_silent = false;

 private:
  mutable std::mutex mutex_;
  std::weak_ptr<frame_pacer> pacer_;
};

}  // namespace bulwark
