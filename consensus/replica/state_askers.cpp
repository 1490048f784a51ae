// SPDX-License-Identifier: BSD-3-Clause
#include "state_askers.hpp"

#include <string_view>
#include <utility>

#include "bulwark/consensus/log_store_actor.hpp"
#include "log/snapshots/snapshot_writer_actor.hpp"

namespace bulwark::consensus {

namespace {

caf::error no_room() { return to_error(log_failure{log_error::no_space, "there is no room for the state"}); }

std::unique_ptr<state_cursor> begin_reading(const get_state& request, state_machine& machine) {
  if (!request.write_to) return machine.begin_comparison();
  if (!request.is_base) return machine.begin_backup();
  auto* const on_disk = dynamic_cast<disk_machine*>(&machine);
  return on_disk ? on_disk->begin_base() : machine.begin_save();
}

}  // namespace

void state_askers::add(const get_state& what, slot now_at, promise asker) {
  if (waiting_.size() + gathering_.size() >= waiting_max) {
    asker.deliver(
        caf::make_error(caf::sec::runtime_error, "too many requests for the state are pending; retry later"));
    return;
  }
  const auto at = what.at == slot::none ? now_at : what.at;
  waiting_.emplace(at, waiting{what, std::move(asker)});
}

void state_askers::show(slot at, state_machine& machine) {
  const bool was_idle = gathering_.empty();
  for (; !waiting_.empty() && waiting_.begin()->first <= at; waiting_.erase(waiting_.begin())) {
    auto& [wanted, one] = *waiting_.begin();
    auto rest = wanted == at ? begin_reading(one.what, machine) : nullptr;
    if (rest)
      begin(one, at, std::move(rest), machine);
    else
      one.asker.deliver(replica_state{at});
  }
  if (was_idle && !gathering_.empty()) self_.send(&self_, gather_more{});
}

void state_askers::begin(const waiting& one, slot at, std::unique_ptr<state_cursor> rest,
                         state_machine& machine) {
  caf::actor writer;
  if (one.what.write_to)
    writer = spawn_snapshot_writer(self_.system(), one.what.write_to(at), one.what.write_in_own_thread);
  gathering_.push_back({at, std::move(rest), one.asker, std::move(writer), {}, ++last_number_, false});
  if (auto* on_disk = dynamic_cast<disk_machine*>(&machine)) {
    gathering_.back().disk_actor = on_disk->disk_actor();
    gathering_.back().disk_rest = on_disk->take_disk_pieces();
  }
}

void state_askers::go_on() {
  if (gathering_.empty() || gathering_.front().is_writing) return;
  auto& one = gathering_.front();
  bytes piece;
  const bool more = one.rest->next(piece_bytes_, piece);
  const auto offset = one.hash.size();
  one.hash.add(piece);
  if (one.writer && !piece.empty())
    write(std::move(piece), offset, more);
  else
    continue_or_end(more);
}

template <class Answer, class Question, class Then>
void state_askers::ask_for_first(const caf::actor& receiver, Question what, Then then) {
  auto& one = gathering_.front();
  one.is_writing = true;
  const auto if_first = [this, number = one.number](auto& came, auto take) {
    line_.enqueue(came, [this, number, take](auto& it) {
      if (!gathering_.empty() && gathering_.front().number == number) take(it);
    });
  };
  self_.request(receiver, caf::infinite, std::move(what))
      .then([if_first, then](Answer& answer) { if_first(answer, then); },
            [this, if_first](caf::error& why) {
              if_first(why, [this](caf::error& it) { end(std::move(it)); });
            });
}

void state_askers::write(bytes piece, std::uint64_t offset, bool more) {
  const auto written = offset + piece.size();
  ask_for_first<log_snapshot_written>(
      gathering_.front().writer,
      log_write_snapshot{{}, gathering_.front().at, false, offset, std::move(piece)},
      [this, more, written](log_snapshot_written done) {
        if (done.size != written) return end(no_room());
        gathering_.front().is_writing = false;
        continue_or_end(more);
      });
}

void state_askers::continue_or_end(bool more) {
  if (more) return self_.send(&self_, gather_more{});
  const auto& one = gathering_.front();
  if (one.disk_rest.read) return read_disk();
  if (one.writer) return seal();
  end(replica_state{one.at, one.hash.size(), one.hash.hash(), true});
}

void state_askers::read_disk() {
  const auto take_piece = [this](disk_read_result& piece) {
    auto& first = gathering_.front();
    const auto offset = first.hash.size();
    first.hash.add(piece.data);
    if (piece.data.empty()) {
      first.disk_rest = {};
    } else if (first.writer) {
      return write(std::move(piece.data), offset, false);
    }
    continue_or_end(false);
  };
  ask_for_first<disk_read_result>(gathering_.front().disk_actor, gathering_.front().disk_rest, take_piece);
}

void state_askers::seal() {
  ask_for_first<snapshot_sealed>(gathering_.front().writer, seal_snapshot{}, [this](snapshot_sealed sealed) {
    const auto& first = gathering_.front();
    if (!sealed.done) return end(no_room());
    end(replica_state{first.at, first.hash.size(), first.hash.hash(), true});
  });
}

void state_askers::end(const replica_state& found) {
  gathering_.front().asker.deliver(found);
  close_first();
}

void state_askers::end(caf::error why) {
  gathering_.front().asker.deliver(std::move(why));
  close_first();
}

void state_askers::close_first() {
  if (const auto& writer = gathering_.front().writer) self_.send(writer, stop_writing{});
  gathering_.pop_front();
  if (!gathering_.empty()) self_.send(&self_, gather_more{});
}

void state_askers::forget_gathered() {
  for (auto& one : std::exchange(gathering_, {})) {
    one.asker.deliver(replica_state{one.at});
    if (one.writer) self_.send(one.writer, stop_writing{});
  }
}

void state_askers::give_up() {
  forget_gathered();
  for (auto& [at, one] : std::exchange(waiting_, {})) one.asker.deliver(replica_state{});
}

}  // namespace bulwark::consensus
