// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <functional>
#include <memory>
#include <optional>

#include "apply_queue.hpp"
#include "bulwark/consensus/replica_actor.hpp"
#include "snapshot_work.hpp"
#include "state_askers.hpp"

namespace bulwark::consensus {

/// Holds the state machine of one replica, and does all that concerns it: commands, questions, snapshots, and
/// states that are asked for. Each goes through the line, so in the order in which it was given.
///
/// Owner: one replica_actor, in whose turns all happens but the calls that are lent
class machine_work {
 public:
  struct callbacks {
    std::function<void(event)> step;         ///< into the replica
    std::function<void()> came_back;         ///< from a loan: the end of a turn is due
    std::function<void(caf::error)> failed;  ///< see snapshot_work
  };

  machine_work(caf::event_based_actor& self, apply_queue& line, const replica_actor_options& options,
               callbacks then);

  /// Before anything else.
  void make_machine() { machine_ = options_.machine(); }

  /// An apply, a query, or what deals with snapshots.
  template <class Effect>
  void perform(Effect& what) {
    line_.join(what, [this](Effect& it) {
      catch_up();
      serve(it);
    });
  }

  /// `now_at`: how far it was told to apply.
  void ask(const get_state& what, slot now_at, const state_askers::promise& asker);
  void go_on(gather_more);
  void go_on(save_more what);
  /// Steps if that has changed.
  void tell_understanding();
  /// Applies what was put off.
  void catch_up();

  /// @pre called by work that has joined the line
  void stamp(bytes& command) { machine_->stamp(command); }

  /// The replica ends.
  void give_up();

 private:
  void serve(apply& what);
  void serve(query& what);
  void serve(save_snapshot& what) { snapshots_.perform(what, *machine_); }
  void serve(restore_snapshot& what) { snapshots_.perform(what, *machine_); }
  void serve(install_snapshot& what) { snapshots_.perform(what, *machine_); }
  void serve(store_snapshot_piece& what) { snapshots_.perform(what); }
  void serve(discard_snapshot& what) { snapshots_.perform(what); }
  void serve(fetch_snapshot& what) { snapshots_.perform(what); }

  template <class Effect>
  void lend(Effect& what);
  void finish(const apply& what, apply_queue::replies all);
  void finish(const query& what, apply_queue::replies all);

  apply_queue& line_;
  const replica_actor_options& options_;
  const callbacks then_;
  std::unique_ptr<state_machine> machine_;
  bool understands_ = true;  ///< as the core knows
  /// What nobody awaits the replies of: the log, and the votes that wait for that, come first. None during a
  /// loan.
  std::optional<apply> put_off_;
  state_askers askers_;
  snapshot_work snapshots_;
};

}  // namespace bulwark::consensus
