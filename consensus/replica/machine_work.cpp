// SPDX-License-Identifier: BSD-3-Clause
#include "machine_work.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/actors/core/invariant.hpp"

namespace bulwark::consensus {
namespace {

apply_queue::replies replies_to(const apply& what, state_machine& machine) {
  apply_queue::replies all;
  all.reserve(what.what.commands.size());
  for (const auto& one : what.what.commands) all.push_back(machine.apply(one.payload));
  return all;
}

apply_queue::replies replies_to(const query& what, const state_machine& machine) {
  apply_queue::replies all;
  all.push_back(machine.query(what.payload));
  return all;
}

}  // namespace

machine_work::machine_work(caf::event_based_actor& self, apply_queue& line,
                           const replica_actor_options& options, callbacks then)
    : line_{line},
      options_{options},
      then_{std::move(then)},
      askers_{self, line, options.save_piece_bytes},
      snapshots_{self, line, options, {then_.step, [this] { askers_.forget_gathered(); }, then_.failed}} {}

template <class Effect>
void machine_work::lend(Effect& what) {
  const auto lent = std::make_shared<const Effect>(std::move(what));
  line_.lend([lent, &machine = *machine_] { return replies_to(*lent, machine); },
             [this, lent](apply_queue::replies all) {
               finish(*lent, std::move(all));
               then_.came_back();
             });
}

void machine_work::serve(apply& what) {
  BULWARK_INVARIANT(!snapshots_.is_restoring());
  const auto is_long = [this](const command& one) { return machine_->may_take_long(one.payload); };
  if (std::ranges::any_of(what.what.commands, is_long))
    lend(what);
  else if (what.wants_replies)
    finish(what, replies_to(what, *machine_));
  else
    put_off_ = std::move(what);
}

void machine_work::serve(query& what) {
  if (machine_->may_take_long(what.payload)) return lend(what);
  finish(what, replies_to(what, *machine_));
}

void machine_work::catch_up() {
  if (const auto one = std::exchange(put_off_, std::nullopt)) finish(*one, replies_to(*one, *machine_));
}

void machine_work::finish(const apply& what, apply_queue::replies all) {
  askers_.show(what.at, *machine_);
  if (what.wants_replies) then_.step(replied{what.number, std::move(all)});
}

void machine_work::finish(const query& what, apply_queue::replies all) {
  then_.step(replied{what.number, std::move(all)});
}

void machine_work::ask(const get_state& what, slot now_at, const state_askers::promise& asker) {
  line_.join([this, what, now_at, asker] {
    catch_up();
    askers_.add(what, now_at, asker);
    if (!snapshots_.is_restoring()) askers_.show(now_at, *machine_);
  });
}

void machine_work::go_on(gather_more) {
  line_.join([this] { askers_.go_on(); });
}

void machine_work::go_on(save_more what) {
  line_.join([this, what] { snapshots_.go_on_saving(what.at); });
}

void machine_work::tell_understanding() {
  line_.join([this] {
    if (snapshots_.is_restoring()) return;
    const bool does = machine_->understands();
    if (std::exchange(understands_, does) != does) then_.step(machine_state{does});
  });
}

void machine_work::give_up() {
  line_.give_up();
  askers_.give_up();
  snapshots_.give_up();
}

}  // namespace bulwark::consensus
