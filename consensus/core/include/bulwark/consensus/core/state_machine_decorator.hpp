// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string_view>

#include "bulwark/consensus/core/state_machine.hpp"

namespace bulwark::consensus {

/// Base class of a state machine that adds a small state of its own to a service, in the same log. It handles
/// the commands and queries that start with its mark, and forwards all other payloads and calls to the
/// service unchanged.
///
/// Saved: saved_header.hpp describes the format. A backup contains only the service, because the added state
///         is specific to one cluster.
/// Owner: one replica_actor or a test; not thread-safe
class state_machine_decorator : public state_machine {
 public:
  bytes apply(const bytes& command) final;
  [[nodiscard]] bytes query(const bytes& question) const final;
  void stamp(bytes& command) final { service_->stamp(command); }
  [[nodiscard]] bool may_take_long(std::string_view payload) const final;
  [[nodiscard]] bool understands() const final { return service_->understands(); }
  [[nodiscard]] std::optional<bytes> save() const final;
  [[nodiscard]] bool restore(std::string_view saved) final;
  [[nodiscard]] std::unique_ptr<state_cursor> begin_save() final;
  [[nodiscard]] std::unique_ptr<state_cursor> begin_backup() final { return service_->begin_backup(); }
  [[nodiscard]] std::unique_ptr<state_cursor> begin_comparison() final;
  [[nodiscard]] std::unique_ptr<state_restorer> begin_restore() final;

 protected:
  /// No payload of `service` may begin with `mark`, and no saved state of it with `saved_mark`.
  state_machine_decorator(std::unique_ptr<state_machine> service, std::string_view mark, char saved_mark);

 private:
  /// Both functions receive the payload without the mark.
  virtual bytes apply_own(std::string_view command) = 0;
  [[nodiscard]] virtual bytes query_own(std::string_view question) const = 0;
  /// If this returns a reply, the service's commands get that reply and are not applied.
  [[nodiscard]] virtual std::optional<bytes> rejection() const { return std::nullopt; }

  /// Returns nullopt while there is nothing to save.
  [[nodiscard]] virtual std::optional<bytes> save_own() const = 0;
  /// Decodes a saved state without changing the current one, and returns a function that installs it. Returns
  /// null if the bytes are not a valid result of save_own().
  [[nodiscard]] virtual std::function<void()> read_own(std::optional<std::string_view> saved) = 0;

  [[nodiscard]] bytes header() const;

  std::unique_ptr<state_machine> service_;
  bytes mark_;
  char saved_mark_;
};
using machine_beside = state_machine_decorator;  ///< Release 0.2.0 used this name.

}  // namespace bulwark::consensus
