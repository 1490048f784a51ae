// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/supervision/process_protocol.hpp"

namespace bulwark::child_processes {

/// The protocol between two processes of one executable, which therefore needs no version. It is thread-safe.
class binary_protocol final : public process_protocol {
 public:
  /// `system` may be null for frames without content. If `cluster_version` is set, each frame gets its
  /// result.
  explicit binary_protocol(caf::actor_system* system, std::uint32_t (*cluster_version)() = nullptr)
      : system_{system}, cluster_version_{cluster_version} {}

  [[nodiscard]] caf::error encode(process_frame frame, std::string& out) override;
  std::size_t decode(std::string_view input, std::vector<process_frame>& frames) override;

 private:
  caf::actor_system* system_;
  std::uint32_t (*cluster_version_)();
};

/// Replaces an answer that cannot be encoded. Its request was executed, so it must not look refused.
[[nodiscard]] caf::message lost_answer(const caf::error& cause);

}  // namespace bulwark::child_processes
