// SPDX-License-Identifier: BSD-3-Clause
#include "long_group.hpp"

#include <algorithm>

namespace bulwark::test {

using namespace consensus;
using namespace std::chrono_literals;

long_group::long_group(std::size_t members, std::size_t spares, std::function<void(replica_options&)> change)
    : voters_{members}, change_{std::move(change)}, open_(members + spares) {
  for (std::uint32_t id = 1; id <= members + spares; ++id)
    members_.push_back(std::make_unique<member>(node_id{id}, *this));
  for (std::size_t i = 0; i < voters_; ++i) restart(i);
}

std::uint64_t long_group::ask(std::size_t index, request_kind kind, std::string payload) {
  auto& instance = *members_[index];
  const auto request = ++asked_;
  open_[index].emplace(request, instance.life());
  instance.step(client_request{request, kind, std::move(payload)}, now_);
  return request;
}

// -- faults and membership changes --

void long_group::crash(std::size_t index) {
  open_[index].clear();  // Its clients are gone and expect no response.
  members_[index]->crash(0);
  for (std::size_t i = 0; i < size(); ++i)
    if (i != index) notify_link(i, index, false);
}

void long_group::restart(std::size_t index) {
  replica_options options;
  for (std::uint32_t id = 1; id <= voters_; ++id) options.members.push_back(node_id{id});
  options.self = members_[index]->id();
  options.joins = index >= voters_;
  options.seed = number(options.self);
  change_(options);
  members_[index]->start(options, now_);
  for (std::size_t i = 0; i < size(); ++i)
    if (i != index) notify_link(i, index, true);
}

void long_group::cut_off(std::size_t index, bool cut) {
  if (cut)
    cut_off_.insert(index);
  else
    cut_off_.erase(index);
  for (std::size_t i = 0; i < size(); ++i) {
    if (i == index) continue;
    notify_link(i, index, !cut);
    notify_link(index, i, !cut);
  }
}

void long_group::notify_link(std::size_t observer, std::size_t peer, bool up) {
  if (members_[observer]->is_up()) members_[observer]->step(link_state{members_[peer]->id(), up}, now_);
}

change_outcome long_group::change(change_kind kind, std::size_t node, std::size_t replacement) {
  last_change_ = change_outcome::not_leader;
  if (const auto leading = leader())
    members_[*leading]->step(change_members{1, kind, members_[node]->id(), members_[replacement]->id(), {}},
                             now_);
  settle();
  return last_change_;
}

void long_group::transfer_to(std::size_t index) {
  if (const auto leading = leader()) members_[*leading]->step(transfer{1, members_[index]->id()}, now_);
}

change_outcome long_group::replace(std::size_t old, std::size_t newcomer) {
  if (leader() == old) {
    transfer_to(follower());
    pass(300ms);
  }
  restart(newcomer);
  auto result = change(change_kind::add, newcomer, newcomer);
  if (result != change_outcome::changed) return result;
  for (int i = 0; i < 50; ++i) {
    pass(100ms);
    result = change(change_kind::replace, old, newcomer);
    if (result != change_outcome::behind) break;
  }
  pass(200ms);
  crash(old);
  return result;
}

void long_group::release_copies() {
  for (auto& copy : std::exchange(copies_, {})) in_flight_.push_back(std::move(copy));
}

// -- event loop --

void long_group::deliver(envelope packet) {
  const auto from = index_of(packet.from), to = index_of(packet.to);
  if (cut_off_.contains(from) || cut_off_.contains(to) || !members_[to]->is_up()) return;
  members_[to]->step(received{std::move(packet)}, now_);
}

void long_group::settle() {
  for (bool busy = true; busy;) {
    busy = false;
    while (!in_flight_.empty()) {
      auto next = std::move(in_flight_.front());
      in_flight_.pop_front();
      deliver(std::move(next));
    }
    for (auto& instance : members_)
      if (const auto count = instance->is_up() ? instance->disk().unsynced() : 0; count > 0) {
        instance->sync(count, now_);
        busy = true;
      }
    for (auto& work : std::exchange(disk_work_, {})) {
      auto& instance = *members_[work.index];
      if (instance.is_up() && instance.life() == work.life) work.action(instance, now_);
      busy = true;
    }
    busy = busy || !in_flight_.empty();
  }
}

void long_group::pass(duration how_long) {
  const auto end = now_ + how_long;
  settle();
  while (now_ < end) {
    auto next = end;
    for (const auto& instance : members_)
      if (instance->is_up()) next = std::min(next, instance->core().next_wakeup());
    now_ = std::max(now_, next);
    for (const auto& instance : members_)
      if (instance->is_up() && instance->core().next_wakeup() <= now_) instance->step(tick{}, now_);
    settle();
  }
}

bool long_group::await_leader() {
  const auto is_led = [this] {
    const auto leading = leader();
    return leading && std::ranges::all_of(members_, [&](const auto& instance) {
             return !instance->is_up() || cut_off_.contains(index_of(instance->id())) ||
                    instance->core().status().leader == members_[*leading]->core().status().leader;
           });
  };
  settle();
  for (int i = 0; i < 3000 && !is_led(); ++i) pass(20ms);
  return is_led();
}

std::optional<std::size_t> long_group::leader() const {
  for (std::size_t i = 0; i < size(); ++i)
    if (members_[i]->is_up() && !cut_off_.contains(i) &&
        members_[i]->core().status().role == replica_role::leader)
      return i;
  return std::nullopt;
}

std::size_t long_group::follower() const {
  const auto leading = leader();
  for (std::size_t i = 0; i < size(); ++i)
    if (i != leading && members_[i]->is_up() && !cut_off_.contains(i)) return i;
  return 0;
}

// -- effects of the members --

void long_group::on_send(member&, envelope packet) {
  ++messages_;
  const auto* forwarded = std::get_if<forward>(&packet.what);
  if (keeps_copies_ && forwarded && forwarded->kind == request_kind::write) copies_.push_back(packet);
  in_flight_.push_back(std::move(packet));
}

void long_group::on_apply(member&, const apply& entry) {
  if (entry.at <= applied_up_to_) return;
  applied_up_to_ = entry.at;
  for (const auto& applied_command : entry.what.commands)
    // Request numbers are unique across all members.
    if (const auto [before, first] = applied_.emplace(applied_command.request, entry.at);
        !first && first_violation_.empty())
      first_violation_ = "write " + std::to_string(applied_command.request) + " was applied in slot " +
                         std::to_string(number(before->second)) + " and again in " +
                         std::to_string(number(entry.at));
}

void long_group::on_answer(member& source, const answer& response, instant) {
  const auto index = index_of(source.id());
  if (open_[index].erase(response.request) == 0 && first_violation_.empty())
    first_violation_ = "request " + std::to_string(response.request) + " was answered twice, or never asked";
  ++outcomes_[static_cast<std::size_t>(response.result)];
  const bool is_write = applied_.contains(response.request);
  if (is_write && response.result != outcome::done && response.result != outcome::unknown &&
      first_violation_.empty())
    first_violation_ =
        "write " + std::to_string(response.request) + " was applied although its client was told otherwise";
}

void long_group::on_fetch(member& source, const fetch& range) {
  disk_work_.push_back(
      {index_of(source.id()), source.life(), [range](member& m, instant now) { m.read(range, now); }});
}

void long_group::on_disk_work(member& source, std::function<void(member&, instant)> action) {
  disk_work_.push_back({index_of(source.id()), source.life(), std::move(action)});
}

void long_group::on_members_changed(member&, const members_changed& event) { last_change_ = event.result; }

void long_group::on_leader(member&, ballot leader) {
  if (leader != ballot{}) leaders_.insert(leader);
}

std::string long_group::divergence() {
  pass(2s);
  const auto leading = leader();
  if (!leading) return "nobody leads";
  for (const auto& instance : members_)
    if (instance->is_up() && instance->machine().hash() != members_[*leading]->machine().hash())
      return to_string(instance->id()) + " is in another state than " + to_string(members_[*leading]->id());
  return {};
}

std::string long_group::leftovers() const {
  if (!first_violation_.empty()) return first_violation_;
  if (const auto refused = outcomes(outcome::overloaded); refused > 0)
    return std::to_string(refused) + " requests found no room";
  for (std::size_t i = 0; i < size(); ++i) {
    const auto& instance = *members_[i];
    const auto name = to_string(instance.id());
    if (!open_[i].empty())
      return name + " never answered " + std::to_string(open_[i].size()) + " requests, such as " +
             std::to_string(open_[i].begin()->first);
    if (!instance.is_up()) continue;
    const auto status = instance.core().status();
    if (status.in_flight != 0 || status.waiting != 0)
      return name + " has " + std::to_string(status.in_flight) + " slots in flight and " +
             std::to_string(status.waiting) + " requests, though all are answered";
  }
  return {};
}

}  // namespace bulwark::test
