// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/core/named_machines.hpp"

#include <algorithm>
#include <utility>

#include "bulwark/consensus/core/state_pieces.hpp"
#include "bulwark/consensus/core/wire.hpp"
#include "guard_table.hpp"
#include "named_snapshot.hpp"
#include "unclaimed_state.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::string_view address_mark{
    "\xff\xff\xff\xff"
    "bwnm",
    8};
constexpr std::string_view drop_address = "/drop";  ///< The names of states have no slash.

struct addressed {
  std::string_view name;
  std::string_view payload;
};

/// None if it is addressed to no name.
std::optional<addressed> address_of(std::string_view request) {
  if (!request.starts_with(address_mark)) return std::nullopt;
  wire_reader in{request.substr(address_mark.size())};
  addressed found;
  // What is marked and cut off is for a machine that nobody has.
  if (in.get_bytes(found.name)) found.payload = request.substr(request.size() - in.left());
  return found;
}

guard_table& guards_in(const std::map<std::string, std::shared_ptr<state_machine>>& machines) {
  return static_cast<guard_table&>(*machines.at(joint_address));
}

}  // namespace

bytes addressed_to(std::string_view name, std::string_view payload) {
  bytes request{address_mark};
  wire_writer{request}.put_bytes(name);
  return request += payload;
}

bytes drop_state_command(std::string_view name) { return addressed_to(drop_address, name); }

named_machines::named_machines(std::unique_ptr<state_machine> unnamed, std::map<std::string, factory> named,
                               observer told, std::uint64_t saved_bytes_max, std::uint64_t backlog_bytes_max,
                               claim_observer claim_changed, state_hooks hooks)
    : unnamed_{std::move(unnamed)},
      factories_{std::move(named)},
      observer_{std::move(told)},
      saved_bytes_max_{saved_bytes_max},
      backlog_bytes_max_{backlog_bytes_max},
      claim_changed_{std::move(claim_changed)},
      hooks_{std::move(hooks)},
      named_{fresh()} {
  if (hooks_.on_constructed) hooks_.on_constructed(*this);
}

named_machines::contents named_machines::fresh() const {
  contents made;
  made.known.emplace(joint_address, std::make_shared<guard_table>());
  for (const auto& [name, make] : factories_) add(made, name, make());
  return made;
}

state_machine& named_machines::add(contents& target, const std::string& name,
                                   std::unique_ptr<state_machine> machine) const {
  if (hooks_.on_created) hooks_.on_created(*machine);
  return *(target.known[name] = std::move(machine));
}

state_machine* named_machines::find_or_adopt(contents& target, const std::string& name) const {
  if (const auto found = target.known.find(name); found != target.known.end()) return found->second.get();
  auto machine = hooks_.adopt ? hooks_.adopt(name) : nullptr;
  if (!machine) return nullptr;
  target.adopted.insert(name);
  return &add(target, name, std::move(machine));
}

bytes named_machines::apply(const bytes& command) {
  const auto to = address_of(command);
  if (!to) return unnamed_->apply(command);
  const auto apply_to = [this](std::string_view name, std::string_view payload) {
    const auto adopted_before = named_.adopted.size();
    auto* const machine = find_or_adopt(named_, std::string{name});
    if (named_.adopted.size() > adopted_before) report(std::string{name}, claim_status::unclaimed);
    if (machine) return machine->apply(bytes{payload});
    if (name == drop_address)
      drop(std::string{payload});
    else
      keep_unclaimed(std::string{name}, payload);
    return bytes{};
  };
  if (to->name == joint_address) return guards_in(named_.known).apply_joint(to->payload, apply_to);
  return apply_to(to->name, to->payload);
}

void named_machines::report(const std::string& name, claim_status status) const {
  if (claim_changed_) claim_changed_(name, status);
}

void named_machines::report_unclaimed(claim_status status) const {
  for (const auto& [name, state] : named_.unknown) report(name, status);
  for (const auto& name : named_.adopted) report(name, status);
}

void named_machines::keep_unclaimed(const std::string& name, std::string_view command) {
  if (observer_.unknown && told_.emplace(name).second) observer_.unknown(name);
  if (!named_.unknown.contains(name)) {
    named_.unknown[name] = std::make_shared<unclaimed_state>();
    report(name, claim_status::unclaimed);
  }
  auto& state = named_.unknown[name];
  if (!state) return;
  state->add_command(command);
  if (backlog_bytes_max_ > 0 && state->command_bytes() <= backlog_bytes_max_ + 2 * state->saved_bytes())
    return;
  state.reset();
  report(name, claim_status::blocks_snapshots);
}

void named_machines::drop(const std::string& name) {
  guards_in(named_.known).revoke_all();  // Some of them may stand for what that state had.
  if (named_.known.contains(name) && hooks_.on_dropped) hooks_.on_dropped(*named_.known.at(name));
  if (named_.adopted.contains(name)) named_.known.erase(name);
  if (named_.unknown.erase(name) + named_.adopted.erase(name) > 0) report(name, claim_status::gone);
  if (!factories_.contains(name)) return;
  auto& machine = add(named_, name, factories_.at(name)());
  // A machine tells the actor in front of it about a restore, but not about its construction.
  if (const auto empty = machine.save()) static_cast<void>(machine.restore(*empty));
}

bytes named_machines::query(const bytes& question) const {
  const auto to = address_of(question);
  if (!to) return unnamed_->query(question);
  const auto found = named_.known.find(std::string{to->name});
  return found == named_.known.end() ? bytes{} : found->second->query(bytes{to->payload});
}

bool named_machines::may_take_long(std::string_view payload) const {
  const auto to = address_of(payload);
  if (!to) return unnamed_->may_take_long(payload);
  const auto found = named_.known.find(std::string{to->name});
  return found != named_.known.end() && found->second->may_take_long(to->payload);
}

bool named_machines::understands() const {
  return unnamed_->understands() && std::ranges::all_of(named_.known, [this](const auto& one) {
           return one.second->understands() || named_.adopted.contains(one.first);
         });
}

// -- saved and restored -----------------------------------------------------------------------------------

std::unique_ptr<state_cursor> named_machines::save_before(std::unique_ptr<state_cursor> rest,
                                                          bool with_unclaimed) const {
  if (!rest) return nullptr;
  std::map<std::string, named_source> sources;
  for (const auto& [name, state] : named_.unknown) {
    if (!with_unclaimed) break;
    if (!state) return nullptr;
    sources[name] = {state, state->begin_save(), state->begin_save()};
  }
  constexpr std::uint64_t lengths = 2 * sizeof(std::uint32_t);
  std::uint64_t size = 0;
  for (const auto& [name, machine] : named_.known) {
    if (name == joint_address && guards_in(named_.known).is_unused()) continue;
    if (!with_unclaimed && named_.adopted.contains(name)) continue;
    auto& source = sources[name] = {machine, machine->begin_save()};
    if (!source.content) return nullptr;
    if (!source.content->known_size()) source.to_measure = machine->begin_save();
    source.size = source.content->known_size().value_or(0);
    size += lengths + name.size() + source.size;
  }
  if (size > saved_bytes_max_) {
    if (observer_.too_large) observer_.too_large(size, saved_bytes_max_);
    return nullptr;
  }
  auto whole = std::make_unique<cursor_chain>();
  whole->add(
      save_named_states(std::move(sources), std::min<std::uint64_t>(saved_bytes_max_, wire_bytes_max)));
  whole->add(std::move(rest));
  return whole;
}

std::optional<bytes> named_machines::save() const {
  const auto cursor = save_before(unnamed_->state_machine::begin_save());
  if (!cursor) return std::nullopt;
  bytes saved;
  while (cursor->next(1u << 20, saved)) continue;
  return saved;
}

std::unique_ptr<state_cursor> named_machines::begin_save() { return save_before(unnamed_->begin_save()); }

std::unique_ptr<state_cursor> named_machines::begin_backup() { return save_before(unnamed_->begin_backup()); }

std::unique_ptr<state_cursor> named_machines::begin_comparison() {
  return save_before(unnamed_->begin_comparison(), false);
}

std::unique_ptr<state_restorer> named_machines::restore_state(contents& target,
                                                              const std::string& name) const {
  if (auto* const machine = find_or_adopt(target, name)) return begin_claim(*machine);
  target.unknown[name] = std::make_shared<unclaimed_state>();
  return target.unknown[name]->begin_restore();
}

void named_machines::replace_contents(contents next) {
  report_unclaimed(claim_status::gone);
  named_ = std::move(next);
  report_unclaimed(claim_status::unclaimed);
}

bool named_machines::restore(std::string_view saved) {
  auto next = fresh();
  // The default restorer changes nothing unless all is well.
  const auto restorer = restore_named_states(
      [&](const std::string& name) { return restore_state(next, name); },
      unnamed_->state_machine::begin_restore(), [&] { replace_contents(std::move(next)); });
  return restorer->take(saved) && restorer->finish();
}

std::unique_ptr<state_restorer> named_machines::begin_restore() {
  replace_contents(fresh());  // The old and the new states are never in memory together.
  return restore_named_states([this](const std::string& name) { return restore_state(named_, name); },
                              unnamed_->begin_restore(),
                              [this] { report_unclaimed(claim_status::unclaimed); });
}

}  // namespace bulwark::consensus
