// SPDX-License-Identifier: BSD-3-Clause
// Applies schema agreements and state transfers to a replicated_machine.

#include <set>
#include <type_traits>
#include <utility>

#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus {
namespace {

constexpr std::uint64_t transferred_state_bytes_max = 1u << 30;
constexpr std::size_t transfer_backlog_bytes_max = 256u << 20;

/// Returns the label of a field whose default differs between `recorded` and `own`, or an empty string. It
/// checks the fields that `before` lacks, at any depth, or all fields if `before` is null.
// NOLINTNEXTLINE(misc-no-recursion): as deep as the schema
std::string find_changed_default(const form_part* before, const form_part& recorded, const form_part& own,
                                 std::set<const form_part*>& visited) {
  if (!visited.insert(&recorded).second) return {};
  for (std::size_t index = 0; index < recorded.parts.size(); ++index) {
    const auto &recorded_field = *recorded.parts[index], &own_field = *own.parts[index];
    if (before && index < before->parts.size()) {
      if (auto changed = find_changed_default(before->parts[index], recorded_field, own_field, visited);
          !changed.empty())
        return changed;
      continue;
    }
    if (!recorded_field.default_bytes || !own_field.default_bytes) continue;
    const auto common = drop_new_fields(own_field, *own_field.default_bytes, recorded_field);
    if (common && common->bytes != *recorded_field.default_bytes) return field_label(own, index);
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

void replicated_machine_base::publish_status() const {
  if (schemas_) schemas_->show({agreed_, understands_, conflict_});
}

void replicated_machine_base::apply_negotiation(const forms_word& word, std::uint64_t sent_ms) {
  if (const auto* agreement = std::get_if<forms_agreement>(&word))
    adopt(*agreement);
  else if (const auto* schema = std::get_if<schema_agreement>(&word))
    adopt(*schema);
  else if (const auto* part = std::get_if<state_part>(&word))
    receive_chunk(*part);
  else if (schemas_)
    schemas_->pass_on(word, sent_ms);
}

void replicated_machine_base::adopt(const forms_agreement& agreement) {
  state_forms next{agreement.forms};
  if (!next) return;
  const auto before = std::exchange(agreed_, std::move(next));
  const bool is_known = own_forms().covers(agreed_) && conflict_.empty();
  handover_ = {};
  if (understands_ && is_known) {
    change_fields(before);
    if (agreement.giver != 0 && schemas_ && schemas_->is_here(agreement.giver))
      if (auto state = save()) schemas_->hand_over(agreement.number, *std::move(state));
  } else if (understands_) {
    understands_ = false;
    spdlog::error(
        "a replicated state now uses fields that this program does not know. This member keeps voting, but "
        "answers no requests until it is started with a program that knows them");
  } else if (is_known && agreement.giver != 0) {
    handover_.agreement = agreement.number;
  }
  publish_status();
}

void replicated_machine_base::adopt(const schema_agreement& agreement) {
  state_forms next{agreement.schema};
  if (!next || !agreed_ || !agreed_.schema().empty() || next.text() != agreed_.text()) return;
  agreed_ = std::move(next);
  conflict_ = own_forms().conflict_with(agreed_);
  if (!conflict_.empty()) {
    understands_ = false;
    handover_ = {};
    spdlog::error("this program cannot use a replicated state, and only votes: {}", conflict_);
  }
  if (understands_) check_initial_values();
  publish_status();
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

/// Resets the fields that the agreement enables. Members that already knew those fields may hold different
/// values in them, because they started from different positions in the log.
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
      "most members run an older program, so the fields of a replicated state that it does not know are "
      "discarded");
}

bytes replicated_machine_base::buffer_command(const bytes& command) {
  if (handover_.agreement != 0) {
    handover_.backlog_bytes += command.size();
    handover_.backlog.push_back(command);
    if (handover_.backlog_bytes > transfer_backlog_bytes_max) handover_ = {};
  }
  return bytes(1, static_cast<char>(machine_answer::not_understood));
}

void replicated_machine_base::receive_chunk(const state_part& chunk) {
  if (understands_ || handover_.agreement == 0 || chunk.agreement != handover_.agreement) return;
  if (chunk.offset != handover_.state.size() || chunk.total > transferred_state_bytes_max) return;
  handover_.state += chunk.bytes;
  if (handover_.state.size() < chunk.total) return;
  const auto completed = std::exchange(handover_, {});
  const auto latest = agreed_;  // The schema may have been recorded since the state was saved.
  if (!restore(completed.state)) {
    spdlog::error("this program cannot read the replicated state that another member transferred");
    return;
  }
  adopt(schema_agreement{latest.schema()});
  for (const auto& command : completed.backlog) apply(command);
  spdlog::info("a replicated state was restored from another member's copy");
}

}  // namespace bulwark::consensus
