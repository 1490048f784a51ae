// SPDX-License-Identifier: BSD-3-Clause
#include "checked_group.hpp"

#include <limits>

namespace bulwark::test {

using namespace consensus;
using namespace std::chrono_literals;

checked_group::checked_group(shared_network& network, const std::vector<node_id>& founders)
    : network_{network}, agreement_{founders, 0, network.found}, history_{agreement_, network.found} {}

void checked_group::start(const replica_options& options) {
  member_observer& observer = *this;
  auto& replica = members_.try_emplace(options.self, options.self, observer).first->second;
  replica.know_disk(options.disk);
  replica.start(options, network_.now());
  keep_ticking(replica);
}

void checked_group::stop(node_id node) {
  if (!find(node)) return;
  auto& replica = members_.at(node);
  replica.crash(network_.random.below(replica.disk().unsynced() + 1));
}

void checked_group::erase(node_id node) {
  stop(node);
  if (members_.contains(node)) members_.at(node).lose_log({});
}

void checked_group::step(node_id node, event event) {
  if (find(node)) members_.at(node).step(std::move(event), network_.now());
}

void checked_group::request(node_id node, request_kind kind, const std::string& value) {
  open_requests_.emplace(++last_request_, history_.begin(kind, "key", value));
  step(node, client_request{last_request_, kind, kind == request_kind::write ? "key " + value : "key"});
}

const replica* checked_group::find(node_id node) const {
  const auto found = members_.find(node);
  return found != members_.end() && found->second.is_up() ? &found->second.core() : nullptr;
}

bool checked_group::leads(node_id node) const {
  return find(node) && find(node)->status().role == replica_role::leader;
}

const configuration& checked_group::chosen_configuration() const {
  return agreement_.governing(slot{std::numeric_limits<std::uint64_t>::max()});
}

void checked_group::schedule(member& replica, duration delay, member_action action) {
  network_.after(delay, [this, &replica, life = replica.life(), action = std::move(action)] {
    if (replica.is_up() && replica.life() == life) action(replica, network_.now());
  });
}

void checked_group::keep_ticking(member& replica) {
  const auto delay = std::clamp<duration>(replica.core().next_wakeup() - network_.now(), 1ms, 50ms);
  schedule(replica, delay, [this](member& due, instant now) {
    due.step(tick{}, now);
    keep_ticking(due);
  });
}

void checked_group::on_send(member& replica, envelope message) {
  const auto receiver = message.to;
  if (disconnected.contains(receiver)) return;
  network_.transmit(replica.id(), receiver,
                    [this, message = std::move(message)] { step(message.to, received{message}); });
}

void checked_group::on_write(member& replica, const persist&) {
  on_disk_work(replica, [](member& writer, instant now) { writer.sync(1, now); });
}

void checked_group::on_durable(member& replica, const std::vector<record>& records) {
  for (const auto& stored : records) {
    const auto* entry = std::get_if<accepted_entry>(&stored);
    if (!entry) continue;
    agreement_.on_accepted(replica.id(), *entry);
    if (is_configuration(entry->what)) on_reconfiguration();
  }
  history_.follow_log();
}

void checked_group::on_apply(member& replica, const consensus::apply& applied) {
  agreement_.on_apply(replica.id(), replica.life(), applied.at, applied.what, replica.machine().hash());
  for (const auto& command : applied.what.commands)
    on_value(replica.id(), command.payload.substr(command.payload.find(' ') + 1));
}

void checked_group::on_answer(member&, const answer& reply, instant) {
  history_.end(open_requests_.at(reply.request), reply.result, reply.reply);
  open_requests_.erase(reply.request);
  if (reply.result == outcome::done)
    ++succeeded;
  else
    ++failed;
}

void checked_group::on_fetch(member& replica, const fetch& range) {
  on_disk_work(replica, [range](member& reader, instant now) { reader.read(range, now); });
}

void checked_group::on_transferred(member&, const transferred& outcome) {
  if (outcome.result == transfer_outcome::moved) ++transfers;
}

void checked_group::on_configured(member& replica, const configuration& group) {
  agreement_.on_configured(replica.id(), group);
  on_reconfiguration();
}

void checked_group::on_disk_work(member& replica, member_action action) {
  schedule(replica, network_.up_to(4ms), std::move(action));
}

void checked_group::on_restored(member& replica, slot at, bool is_own) {
  agreement_.on_restored(replica.id(), replica.life(), at, replica.machine().hash());
  if (!is_own) ++installed_snapshots;
}

}  // namespace bulwark::test
