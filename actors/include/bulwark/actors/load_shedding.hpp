// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <caf/error.hpp>
#include <cstdint>
#include <string_view>

#include "bulwark/actors/core/admission_control.hpp"

// This header is internal and is not installed.

namespace bulwark {

/// What the parts of a process share about overload. See docs/overload.md. It is thread-safe.
struct load_shedding {
  std::atomic<duration> queue_time{default_queue_time};
  std::atomic<std::uint64_t> refused_requests{0};
  /// A node's program sets this function, which implements is_memory_short().
  std::atomic<bool (*)()> check_memory{nullptr};
};

[[nodiscard]] load_shedding& process_shedding();

/// Returns the error of a refused request. `queue` names what is overloaded, as in "the frontend".
[[nodiscard]] caf::error overload_error(std::string_view queue);
/// Counts a refused request, and returns its overload_error().
[[nodiscard]] caf::error shed_request(std::string_view queue);

/// Returns whether the error comes from shed_request(). A retry would only add to the overload.
[[nodiscard]] bool is_shed(const caf::error& error);

/// Returns whether the process is so near its memory limit that stored data must not grow.
[[nodiscard]] bool is_memory_short();
inline constexpr std::string_view memory_shortage_text =
    "the node is near its memory limit; delete data, or raise that limit";

/// Returns whether the messages that wait for the link from `node` to `peer` leave time for a new request.
[[nodiscard]] bool link_admits_request(std::uint32_t node, std::uint32_t peer);
/// Returns whether nothing has come over that link for too long, although it may still count as connected.
[[nodiscard]] bool is_link_silent(std::uint32_t node, std::uint32_t peer);

}  // namespace bulwark
