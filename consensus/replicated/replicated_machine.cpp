// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/consensus/replicated_machine.hpp"

#include <algorithm>
#include <stdexcept>

#include "bulwark/actors/spdlog.hpp"
#include "bulwark/consensus/core/state_unavailable.hpp"
#include "bulwark/consensus/core/wire.hpp"
#include "replicated_envelope.hpp"

namespace bulwark::consensus {
namespace {

/// How far one command may move log time, so that one wrong clock does not end every lease of a state.
constexpr std::uint64_t step_ms_max = 60'000;

bytes say(machine_answer what, std::string_view text = {}) {
  bytes reply(1, static_cast<char>(what));
  reply += text;
  return reply;
}

/// How a reply begins: with its form, once there is an agreement on forms.
bytes begin_reply(const form_part* form) {
  if (!form) return say(machine_answer::reply);
  auto reply = say(machine_answer::formed_reply);
  wire_writer{reply}.put_bytes(form->text);
  return reply;
}

}  // namespace

bytes replicated_machine_base::give_up(std::string_view strange) {
  understands_ = false;
  spdlog::error(
      "this program cannot read a command of {} bytes in the log, which a newer program probably wrote. This "
      "member keeps voting, but answers no requests until it is started with a program that can read the "
      "command",
      strange.size());
  publish_status();
  return say(machine_answer::not_understood);
}

void replicated_machine_base::move_log_time(std::uint64_t now_ms) {
  // The first command sets it; from then on it goes in steps.
  const auto most = log_time_ms_ == 0 ? now_ms : log_time_ms_ + step_ms_max;
  log_time_ms_ = std::max(log_time_ms_, std::min(now_ms, most));
}

std::optional<replicated_machine_base::laid_out> replicated_machine_base::find_form(
    std::size_t kind, std::optional<std::string_view> form) {
  if (!agreed_ && !form && baseline_)
    return laid_out{baseline_.command(kind).message, baseline_.command(kind).reply};
  if (!agreed_) return form ? std::nullopt : std::optional{laid_out{}};
  const auto known = agreed_.command(kind);
  if (!form || !known.message) return std::nullopt;
  if (*form == known.message->text) return laid_out{known.message, known.reply};
  auto& last = read_last_[kind];
  if (!last || last->text() != *form) last = object_form::parse(*form);
  if (!last || !covers(*known.message, last->root())) return std::nullopt;
  return laid_out{&last->root(), known.reply};
}

bytes replicated_machine_base::apply(const bytes& command) {
  const auto what = read_command(command);
  if (what && is_negotiation_message(*what)) {
    if (understands_) move_log_time(what->now_ms);
    if (const auto word = decode_forms_word(what->body)) apply_negotiation(*word, what->now_ms);
    return say(machine_answer::reply);
  }
  if (!understands_) return buffer_command(command);
  if (!what) return give_up(command);
  const auto as = find_form(what->kind, what->form);
  if (!as) return say(machine_answer::other_form);
  // Its sender had not heard of the latest agreement, and has dropped fields that are in use.
  if (baseline_ && agreed_ && what->seed == dropped_fields_seed &&
      as->message != agreed_.command(what->kind).message)
    return say(machine_answer::other_form);
  move_log_time(what->now_ms);
  is_untouched_ = false;
  const apply_context around{std::chrono::milliseconds{log_time_ms_}, what->seed};
  if (what->in_session == 0) return run_guarded(what->kind, what->body, *as, around);
  return apply_in_session(what->session, what->kind, what->body, *as, around);
}

bytes replicated_machine_base::apply_in_session(const session_key& session, std::size_t kind,
                                                std::string_view body, laid_out as,
                                                const apply_context& around) {
  switch (sessions_.begin(session.client, session.number)) {
    case session_table::verdict::repeated: return sessions_.reply_of(session.client);
    case session_table::verdict::stale: return say(machine_answer::stale_session);
    case session_table::verdict::unknown: return say(machine_answer::no_session);
    case session_table::verdict::not_kept: return say(machine_answer::not_kept);
    case session_table::verdict::fresh: break;
  }
  auto reply = run_guarded(kind, body, as, around);
  if (understands_) sessions_.finish(session.client, session.number, reply);
  return reply;
}

bytes replicated_machine_base::run_guarded(std::size_t kind, std::string_view body, laid_out as,
                                           const apply_context& around) {
  auto reply = begin_reply(as.reply);
  try {
    if (run(kind, body, as, around, reply) == outcome_of_run::done) return reply;
    return give_up(body);
  } catch (const std::bad_alloc&) {
    throw;  // another replica may have had the memory: this one must not go on with another state
  } catch (const state_unavailable& reason) {
    return say(machine_answer::unavailable, reason.what());
  } catch (const std::exception& refusal) {
    return say(machine_answer::refused, refusal.what());
  }
}

bytes replicated_machine_base::query(const bytes& question) const {
  if (!understands_) return say(machine_answer::not_understood);
  const auto what = read_query(question);
  if (!what) return say(machine_answer::not_understood);
  form_ptr form;
  laid_out as;
  if (what->form) {
    form = object_form::parse(*what->form);
    const auto known = agreed_ ? agreed_.query(what->kind) : own_forms().query(what->kind);
    if (!form || !known.reply) return say(machine_answer::not_understood);
    as = {&form->root(), known.reply};
  } else if (baseline_) {
    as = {baseline_.query(what->kind).message, baseline_.query(what->kind).reply};
  }
  auto reply = begin_reply(as.reply);
  try {
    if (ask(what->kind, what->body, as, reply) == outcome_of_run::done) return reply;
    return say(machine_answer::not_understood);
  } catch (const state_unavailable& reason) {
    return say(machine_answer::unavailable, reason.what());
  } catch (const std::exception& refusal) {
    return say(machine_answer::refused, refusal.what());
  }
}

}  // namespace bulwark::consensus
