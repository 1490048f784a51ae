// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>

#include "bulwark/consensus/core/state_machine.hpp"
#include "core/rows/log_hold.hpp"
#include "row_port.hpp"
#include "storage/change_budget.hpp"
#include "storage/repair_pace.hpp"
#include "storage/row_directory.hpp"

namespace bulwark::consensus::rows {

/// Has the actor of each reachable node that takes storage_messages.hpp.
using storage_peers = std::map<node_id, caf::actor>;

struct row_settings {
  row_location location;
  std::shared_ptr<change_budget> budget;
  log_hold_limits hold{};
  /// A simulation sets this. Work on the disk then runs after this delay, instead of in other threads.
  std::function<duration()> simulated_delay{};
  /// Returns how large the log may grow for a peer that lags, given the size of the rows.
  std::function<std::uint64_t(std::uint64_t)> retained_log_bytes = [](std::uint64_t) { return 0; };
  std::function<archive_hold()> hold_for_archive = [] { return archive_hold{}; };

  // These serve the repair of damaged rows.
  std::function<storage_peers()> find_peers = [] { return storage_peers{}; };
  std::shared_ptr<repair_pace> pace = std::make_shared<repair_pace>();
  std::function<void()> on_repaired = [] {};
  std::size_t copy_page_bytes = 256u << 10;
};

/// Gives a state machine its rows.
class row_access {
 public:
  virtual ~row_access() = default;

  /// @pre The caller is state_machine::apply().
  [[nodiscard]] virtual row_sink& changes() = 0;
  /// @pre The caller is state_machine::apply().
  [[nodiscard]] virtual slot current_slot() const = 0;
  /// Lets the changes so far go to the database without waiting for more.
  virtual void commit_soon() = 0;
  /// The machine must call this when it skips a command that may change rows on other replicas.
  virtual void note_skipped_command() = 0;
  /// Replaces the reply of the current query by the result of `answer`. That runs later in another thread, on
  /// the rows of this moment. Returns false if too many queries wait, or while the rows are ahead of the
  /// replica.
  /// @pre The caller is state_machine::query().
  [[nodiscard]] virtual bool defer(std::function<bytes(const row_view&)> answer) = 0;
  [[nodiscard]] virtual std::shared_ptr<const row_port> port() const = 0;
};

using row_service_factory = std::function<std::unique_ptr<state_machine>(row_access& rows)>;

/// Returns the machine for a replica whose service has rows. Until the first row changes, it creates no file,
/// and its snapshots are those of the service, which must not begin with the byte 0xf9.
[[nodiscard]] std::unique_ptr<state_machine> make_row_machine(row_settings settings,
                                                              const row_service_factory& make_service);

}  // namespace bulwark::consensus::rows
