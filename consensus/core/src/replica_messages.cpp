// SPDX-License-Identifier: BSD-3-Clause
#include <optional>
#include <utility>
#include <variant>

#include "replica_state.hpp"

/// What a replica does with each message of a peer.
namespace bulwark::consensus {

namespace {

struct asker {
  ballot under;
  slot chosen{};  ///< as far as it knows
  disk_id disk{};
  std::optional<slot> governed_by{};  ///< of an accept
};

/// Who asks for this node's word, on which it will count; none if nobody does.
std::optional<asker> asker_of(const message& what) {
  if (const auto* asked = std::get_if<prepare>(&what)) return asker{asked->under, asked->chosen, asked->disk};
  if (const auto* asked = std::get_if<accept>(&what))
    return asker{asked->under, asked->chosen, asked->disk, asked->governed_by};
  if (const auto* asked = std::get_if<confirm>(&what)) return asker{asked->under, slot::none, asked->disk};
  return std::nullopt;
}

}  // namespace

/// Of those that were known, members that left long ago may have taken all the room.
std::optional<std::size_t> replica::state::admit(node_id who) {
  const auto known = group.admit(who);
  if (known || who == node_id::none) return known;
  const auto index = group.admit_instead(who);
  forget(index);
  ballots.forget(index);
  return index;
}

void replica::state::on(received& what) {
  if (what.what.to != options.self) return;
  // Whoever is not known may belong to the group by what this replica has still to learn.
  const auto from = admit(what.what.from);
  if (!from) return;
  // From itself come only the acknowledgements that waited for its own disk.
  const bool own = *from == group.self();
  const bool own_acknowledgement =
      std::holds_alternative<promise>(what.what.what) || std::holds_alternative<accepted>(what.what.what);
  if (own && !own_acknowledgement) return;
  const auto asked = asker_of(what.what.what);
  // It may have promised to leave those ballots behind, and forgotten that. Whoever counts it as a voter
  // again leads by a later round.
  const bool forgotten = asked && asked->under.round <= options.lost.no_round_up_to;
  // Another disk of this node is meant, unless the word of a node without a vote is not counted.
  const bool is_meant = asked && (group.is_own_disk(asked->disk) || asked->governed_by == group.current().at);
  if (asked && (group.withholds_vote() || forgotten || !is_meant))
    return learning.hint(*from, asked->chosen, true);
  std::visit([&](auto& body) { on(*from, body); }, what.what.what);
}

void replica::state::on(link_state& what) {
  // What it showed may have been the disk of a life that is over.
  if (const auto peer = group.index_of(what.peer)) {
    storage.forget(*peer);
    if (!what.up) {
      proposer.restart_stream(*peer);
      settled.forget(*peer);
    }
  }
  ballots.on_link(what.peer, what.up, now);
  if (!what.up) own_requests.give_up_doubts();
}

void replica::state::on(peer_silence& what) {
  ballots.on_silence(what.peer, what.silent, now);
  if (what.silent) own_requests.give_up_doubts();
}

void replica::state::on(tick&) {
  own_requests.on_tick(now);
  if (now >= given_lease_ends()) end_given_lease();
  if (ballots.on_tick(now)) on_interval();
}

void replica::state::on_interval() {
  if (proposer.is_stuck(now) && may_lead()) {
    // Whoever promised that it knows the missing slots is gone. Others accepted them: their promises will
    // tell.
    ballots.raise_own();
    begin_leadership();
  }
  proposer.on_interval(ballots, now);
  reading.on_interval();
  own_requests.on_interval(now);
  moving.on_interval();
  settled.observe(group, ballots, log.chosen(), now);
  if (!changing.is_running()) moving.step_aside(ballots, settled, now);
  storage.on_interval(ballots.followed().node, log.chosen(), now);
  changing.take_in_disks(ballots, proposer, log.chosen(), moving.pauses(), now);
  if (!quiet.is_enabled()) return;
  if (quiet.on_interval(ballots, proposer.under(), log.chosen(), leads_idle_group(), now))
    ballots.fall_quiet();
  if (!quiet.is_asking()) ballots.disturb_all();
}

bool replica::state::is_from_leader(std::size_t from, ballot under) const {
  return under.node == group.at(from) && under.round > 0;
}

void replica::state::on(std::size_t from, beat& what) {
  if ((what.round & probes_delivery) != 0) return probes.on_probe(from, what.round);
  storage.on_beat(from, (what.round & shows_disks) != 0, log.chosen());
  ballots.on_preference(from, (what.round & avoids_leading) != 0);
  what.round &= ~beat_flags;
  ballots.on_beat(group.at(from), what, log.chosen());
}

void replica::state::on(std::size_t from, beat_ack& what) {
  const bool answers_probe = (what.round & probes_delivery) != 0;
  what.round &= ~beat_flags;
  if (answers_probe) {
    probes.on_answer(from, what.round);
    return proposer.on_probe_returned(from, now);
  }
  if (quiet.is_quiet()) return;  // it says nothing new, else it had ended the quiet
  ballots.on_beat_ack(group.at(from), what, now);
  learning.hint(from, what.chosen, proposer.now_in() == leader::phase::catching_up);
}

void replica::state::on(std::size_t from, prepare& what) {
  if (!is_from_leader(from, what.under) || !writable) return;
  // If one of the two does not vote, as far as is known here, either knows too little of the group: it learns
  // first, and is asked again.
  if (!group.is_voter(group.self()) || !group.is_voter(from)) return learning.hint(from, what.chosen, true);
  if (!given.allows(group.at(from), now)) return given.postpone(what);
  give_way_to(what.under);
  if (memory.on_prepare(group.at(from), what)) ballots.on_leader(what.under, now);
}

void replica::state::on(std::size_t from, accept& what) {
  if (!is_from_leader(from, what.under) || what.first == slot::none) return;
  if (what.governed_by > group.current().at) {
    take_watermark(from, what.under, what.chosen);
    apply_configurations();
  }
  // Whoever accepts for new voters has what made them voters on disk: else a majority of them could start
  // anew without one that knows it. A leader that does not know of its removal gets it acknowledged like all
  // that is chosen: so it comes to know.
  if (writable && what.governed_by <= group.current().at) {
    give_way_to(what.under);
    if (memory.on_accept(group.at(from), what)) ballots.on_leader(what.under, now);
  }
  take_watermark(from, what.under, what.chosen);
}

void replica::state::on(std::size_t from, accepted& what) {
  ballots.on_vote(from, what.under, now);
  proposer.on_accepted(from, what, now);
}

void replica::state::on(std::size_t, refused& what) { ballots.on_promised(what.promised); }

void replica::state::on(std::size_t from, chosen_up_to& what) {
  if (!is_from_leader(from, what.under)) return;
  if (what.under >= memory.promised()) ballots.on_leader(what.under, now);
  take_watermark(from, what.under, what.chosen);
}

void replica::state::on(std::size_t from, learned& what) {
  // A leader that proposes lets chosen move by its own accepts only; see leader, invariant (3).
  if (proposer.now_in() == leader::phase::proposing || !writable) return;
  learning.on_learned(from, what);
  // The slots behind the gap may be here already, and need not be asked for.
  log.choose_accepted(last_watermark.chosen, last_watermark.under);
}

void replica::state::on(std::size_t from, snapshot_chunk& what) {
  if (proposer.now_in() == leader::phase::proposing || !writable || log.must_replay()) return;
  learning.on_snapshot(from, what.chosen);
  incoming.on_chunk(from, what, now);
}

void replica::state::on(std::size_t from, take_over& what) {
  if (!is_from_leader(from, what.under) || memory.promised() > what.under) return;
  if (ballots.followed() != what.under || !writable || !understands || incoming.is_installing()) return;
  take_watermark(from, what.under, what.chosen);
  // A leader that goes on proposing has given the transfer up: what it has in flight would be in doubt.
  const auto* newest = log.find(log.last());
  const bool late = log.last() > what.chosen && newest && newest->under == what.under;
  if (log.chosen() == what.chosen && !late) ballots.hurry();
}

void replica::state::on(std::size_t from, confirm& what) {
  if (!is_from_leader(from, what.under)) return;
  if (options.lease == duration{0} || what.under < memory.promised())
    return memory.on_confirm(group.at(from), what, {});
  memory.on_confirm(group.at(from), what, given.give(what, now));
  waits_for_lease = true;
  if (what.lease_ms == 0) end_given_lease();
}

void replica::state::end_given_lease() {
  if (!given.is_over(now)) return;
  waits_for_lease = false;
  ballots.reconsider();
  auto kept = given.take_postponed();
  if (const auto from = kept ? group.index_of(kept->under.node) : std::nullopt) on(*from, *kept);
}

// -- disks ---------------------------------------------------------------------------------------------

bool replica::state::has_nothing() const {
  return log.chosen() == slot::none && log.last() == slot::none && memory.promised() == ballot{};
}

void replica::state::on(std::size_t from, disk_shown& what) {
  storage.on_shown(from, what, has_nothing(), now);
}

void replica::state::on(sound_noted&) {
  if (options.disk.standing == disk_standing::forgot) return;
  storage.on_sound_noted();
  if (!storage.is_to_be_trusted()) return;
  group.trust_disk();
  ballots.speak_up(log.chosen(), now);
}

void replica::state::on(disk_renumbered& change) {
  options.disk.id = change.disk;
  options.disk.standing = disk_standing::forgot;
  group.renumber_disk(change.disk);
  ballots.reconsider();
}

/// Its votes count for the disk of before, and so do its ballots.
void replica::state::begin_behind_lost_ballots() {
  const auto* own = group.current().find(options.self);
  if (own && own->disk != disk_id::none) ballots.on_ballot({own->begins_behind, options.self});
}

// -- quiet ---------------------------------------------------------------------------------------------

bool replica::state::stirs(const event& what) const {
  if (std::holds_alternative<tick>(what)) return false;
  const auto* came = std::get_if<received>(&what);
  return !came || stirs(came->what);
}

bool replica::state::stirs(const envelope& what) const {
  if (std::holds_alternative<rest>(what.what) || std::holds_alternative<resting>(what.what)) return false;
  const auto from = group.index_of(what.from);
  if (!from) return true;
  // Rounds go on while nothing happens. But who begins one in a group that rests has a reason.
  if (std::holds_alternative<beat>(what.what)) return quiet.is_settled(now);
  if (const auto* told = std::get_if<chosen_up_to>(&what.what))
    return told->under != ballots.followed() || told->chosen != log.chosen();
  if (const auto* ack = std::get_if<beat_ack>(&what.what)) return !ballots.is_known(*from, *ack);
  if (const auto* disk = std::get_if<disk_shown>(&what.what)) return !storage.is_known(*from, *disk);
  return true;
}

bool replica::state::is_idle() const {
  const bool log_rests = log.applied() == log.chosen() && watermark_written == log.chosen() && writable;
  const bool nobody_waits = own_requests.size() == 0 && awaited.empty() && !waits_for_lease;
  const bool nothing_comes = !restoring && !replaying && !learning.is_behind() && !incoming.is_receiving() &&
                             !incoming.is_installing();
  return log_rests && nobody_waits && nothing_comes && !moving.pauses() && !changing.is_running();
}

bool replica::state::leads_idle_group() const {
  return is_idle() && proposer.serves() && ballots.followed() == proposer.under() &&
         proposer.in_flight() == 0 && proposer.waiting() == 0 && reading.is_idle();
}

void replica::state::on(std::size_t from, rest& what) {
  if (!quiet.is_enabled() || ballots.leads() || !is_from_leader(from, what.under)) return;
  if (ballots.followed() != what.under || log.chosen() != what.chosen || !is_idle()) return;
  quiet.follow(from, what, now);
  ballots.fall_quiet();
}

void replica::state::on(std::size_t from, resting& what) {
  if (!quiet.is_asking() || !leads_idle_group()) return;
  if (quiet.on_resting(from, what, ballots, proposer.under(), now)) return ballots.fall_quiet();
  if (quiet.has_confirmed(from)) ballots.leave_alone(from, now);
}

}  // namespace bulwark::consensus
