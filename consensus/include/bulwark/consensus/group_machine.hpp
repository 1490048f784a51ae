// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>

#include "bulwark/consensus/core/state_machine_decorator.hpp"
#include "bulwark/consensus/member_board.hpp"
#include "bulwark/supervision/core/membership_group.hpp"

namespace bulwark::consensus {

/// The payload of a request to a replica whose machine is a group_machine. It begins with eight bytes that no
/// command of the machine beside it begins with: as the first field of a key-value batch they would bound
/// memory to 7 * 10^18 bytes.
[[nodiscard]] bytes group_request(const group_command& what);

/// Returns the command that sets the version of a cluster which no node has joined yet. It has no effect on
/// any other cluster, nor on a release without cluster versions.
[[nodiscard]] bytes founding_request(std::uint32_t version);

/// Returns the command that raises the cluster's version.
[[nodiscard]] bytes finalize_request(std::uint32_t version);

/// Returns the command after which the fencing tokens of names are higher than `floor`. A restored cluster
/// begins with it.
[[nodiscard]] bytes token_floor_request(std::uint64_t floor);

/// The payload of a read of a group_machine: does this token hold the name? Answered as holds_in() says.
[[nodiscard]] bytes holds_question(const std::string& name, std::uint64_t token);
/// The answer to holds_question(); none if it is none.
[[nodiscard]] std::optional<bool> holds_in(std::string_view answer);

/// Stands beside a membership where there is nothing else to replicate.
[[nodiscard]] std::unique_ptr<state_machine> no_service();

/// What a node replicates: its service's machine, and beside it the membership, in one log. Commands with the
/// mark of group_request go to the membership, all others to the service as they are; so logs and snapshots
/// of a service without a membership stay valid.
///
/// Saved: that of the service as long as nobody joined; then with the membership in front, see
///        core/saved_header.hpp
/// Owner: one replica_actor or a test; not thread-safe, only the board is
class group_machine final : public state_machine_decorator {
 public:
  /// `service` must not be saved as something that begins with 0xfe.
  group_machine(std::unique_ptr<state_machine> service, std::shared_ptr<member_board> board);

 private:
  bytes apply_own(std::string_view command) override;
  [[nodiscard]] bytes query_own(std::string_view question) const override;
  [[nodiscard]] std::optional<bytes> save_own() const override;
  [[nodiscard]] std::function<void()> read_own(std::optional<std::string_view> saved) override;

  void publish_version() const;

  std::shared_ptr<member_board> board_;
  membership_group group_;
  std::uint32_t version_ = 0;  ///< This is 0 until a command has set the cluster's version.
};

}  // namespace bulwark::consensus
