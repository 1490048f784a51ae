// SPDX-License-Identifier: BSD-3-Clause
// What a replicated_machine does as members agree on the fields of its state.

#include <set>
#include <type_traits>
#include <utility>

#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::uint64_t handed_bytes_max = 1u << 30;
constexpr std::size_t later_bytes_max = 256u << 20;

/// Compares the defaults of the fields that `before` lacks, at any depth. If that is null, it lacks all.
// NOLINTNEXTLINE(misc-no-recursion): as deep as the schema
std::string find_changed_default(const form_part* before, const form_part& recorded, const form_part& own,
                                 std::set<const form_part*>& visited) {
  if (!visited.insert(&recorded).second) return {};
  for (std::size_t index = 0; index < recorded.parts.size(); ++index) {
    const auto &theirs = *recorded.parts[index], &ours = *own.parts[index];
    if (before && index < before->parts.size()) {
      if (auto changed = find_changed_default(before->parts[index], theirs, ours, visited); !changed.empty())
        return changed;
      continue;
    }
    if (!theirs.default_bytes || !ours.default_bytes) continue;
    const auto common = drop_new_fields(ours, *ours.default_bytes, theirs);
    if (common && common->bytes != *theirs.default_bytes) return field_label(own, index);
  }
  return {};
}

std::optional<std::string> default_value_of(const form_part& object) {
  std::string value;
  for (const auto* field : object.parts) {
    if (!field->default_bytes) return std::nullopt;
    value += *field->default_bytes;
  }
  return value;
}

}  // namespace

void replicated_machine_base::show() const {
  if (board_) board_->show({agreed_, understands_, conflict_});
}

void replicated_machine_base::obey(const forms_word& word, std::uint64_t said_ms) {
  if (const auto* agreement = std::get_if<forms_agreement>(&word))
    adopt(*agreement);
  else if (const auto* schema = std::get_if<schema_agreement>(&word))
    adopt(*schema);
  else if (const auto* part = std::get_if<state_part>(&word))
    gather(*part);
  else if (board_)
    board_->pass_on(word, said_ms);
}

void replicated_machine_base::adopt(const forms_agreement& what) {
  state_forms next{what.forms};
  if (!next) return;
  const auto before = std::exchange(agreed_, std::move(next));
  const bool is_known = own_forms().covers(agreed_) && conflict_.empty();
  gathered_ = {};
  if (understands_ && is_known) {
    change_fields(before);
    if (what.giver != 0 && board_ && board_->is_here(what.giver))
      if (auto state = save()) board_->hand_over(what.number, *std::move(state));
  } else if (understands_) {
    understands_ = false;
    spdlog::error(
        "all other members know fields of a replicated state that this program does not. This member goes on "
        "voting, and answers nothing until it is started with a program that does");
  } else if (is_known && what.giver != 0) {
    gathered_.agreement = what.number;
  }
  show();
}

void replicated_machine_base::adopt(const schema_agreement& agreement) {
  state_forms next{agreement.schema};
  if (!next || !agreed_ || !agreed_.schema().empty() || next.text() != agreed_.text()) return;
  agreed_ = std::move(next);
  conflict_ = own_forms().conflict_with(agreed_);
  if (!conflict_.empty()) {
    understands_ = false;
    gathered_ = {};
    spdlog::error("this program cannot use a replicated state, and only votes: {}", conflict_);
  }
  if (understands_) check_initial_values();
  show();
}

/// A program with other defaults would reach another state when it replays the log.
void replicated_machine_base::check_initial_values() {
  const auto since = std::exchange(unconfirmed_since_, std::nullopt);
  const auto& recorded = agreed_.state();
  if (!since) return;
  std::set<const form_part*> visited;
  const auto changed =
      find_changed_default(*since ? &since->state() : nullptr, recorded, own_forms().state(), visited);
  if (changed.empty()) return;
  if (const auto initial = default_value_of(recorded);
      is_untouched_ && initial && restore_state(*initial, &recorded))
    return;
  understands_ = false;
  spdlog::error(
      "the default of {} has changed, so this program cannot replay the log of its replicated state. It only "
      "votes until another member hands the state over; if none can, restore the old default",
      changed);
}

/// Until now, members that know more fields than the others may have kept anything in them: they began at
/// different places in the log.
void replicated_machine_base::change_fields(const state_forms& before) {
  if (!before || before.text() == agreed_.text()) return;
  if (agreed_.covers(before)) {
    if (!baseline_) forget_beyond(before.state());
    if (!unconfirmed_since_) unconfirmed_since_ = before;
    return;
  }
  if (baseline_)
    forget_beyond(agreed_.state());  // Its new fields switch on behaviour that older members lack.
  spdlog::warn(
      "most members run an older program: fields of a replicated state that it does not know are given up");
}

bytes replicated_machine_base::put_off(const bytes& command) {
  if (gathered_.agreement != 0) {
    gathered_.later_bytes += command.size();
    gathered_.later.push_back(command);
    if (gathered_.later_bytes > later_bytes_max) gathered_ = {};
  }
  return bytes(1, static_cast<char>(machine_answer::not_understood));
}

void replicated_machine_base::gather(const state_part& what) {
  if (understands_ || gathered_.agreement == 0 || what.agreement != gathered_.agreement) return;
  if (what.offset != gathered_.state.size() || what.total > handed_bytes_max) return;
  gathered_.state += what.bytes;
  if (gathered_.state.size() < what.total) return;
  const auto whole = std::exchange(gathered_, {});
  const auto latest = agreed_;  // The schema may have been recorded since the state was saved.
  if (!restore(whole.state)) {
    spdlog::error("a replicated state that another member handed over is not understood either");
    return;
  }
  adopt(schema_agreement{latest.schema()});
  for (const auto& command : whole.later) apply(command);
  spdlog::info("a replicated state was handed over by another member, and is understood");
}

}  // namespace bulwark::consensus
