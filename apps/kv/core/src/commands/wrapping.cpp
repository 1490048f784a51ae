// SPDX-License-Identifier: BSD-3-Clause
// These commands run other commands.
#include <algorithm>
#include <string>
#include <utility>

#include "blocking.hpp"
#include "eviction.hpp"
#include "execution.hpp"
#include "rows.hpp"
#include "src/session_words.hpp"
#include "src/transaction_needs.hpp"
#include "src/transaction_words.hpp"

namespace bulwark::kv {

namespace {

constexpr std::string_view discarded = "EXECABORT Transaction discarded because of: ";

using verdict = consensus::session_table::verdict;

/// Returns the error for a command that is not executed now. It is empty if the command is new or its reply
/// was stored.
std::string refusal(verdict decision, std::string_view client, std::uint64_t number, std::uint64_t latest) {
  const auto session_label = "session '" + std::string{client} + "'";
  switch (decision) {
    case verdict::stale:
      return "STALESESSION number " + std::to_string(number) + " of " + session_label +
             " comes after number " + std::to_string(latest) + "; not executed now, but perhaps before";
    case verdict::unknown:
      return "NOSESSION " + session_label +
             " is not known: begin it with number 1; if it has begun, too many others were used since, and "
             "nothing tells any more whether this command was executed";
    case verdict::not_kept:
      return "ERR number " + std::to_string(number) + " of " + session_label +
             " was executed before, and its reply is not kept";
    case verdict::fresh:
    case verdict::repeated: break;
  }
  return {};
}

/// A plain batch may only contain commands of release 0.1.0, including nested ones. Returns an error, or an
/// empty string if the command is allowed.
std::string fault_of_version(const execution& run, const command_spec& spec, arguments_view words) {
  if (spec.has(trait::typed) && !run.header.is_typed) return unknown_command(words);
  if (run.header.is_extended) return {};
  if (spec.kind == command_kind::local)
    return "ERR MULTI runs commands on keys, not '" + std::string{spec.name} + "'";
  return spec.has(trait::extended) ? unknown_command(words) : "";
}

/// Returns the error that rejects the whole transaction, or an empty string if it may run.
std::string refusal_of(const execution& run, const transaction_needs& needs, const transaction_words& words) {
  for (const auto& [spec, command_words] : words.commands)
    if (const auto error = run.objection_to(*spec, command_words.subspan(spec->name_words())); !error.empty())
      return std::string{discarded} + error;
  if (needs.memory_bytes() > 0 && !run.has_room_for(needs.memory_bytes()))
    return std::string{run.header.is_extended ? discarded : ""}.append(out_of_memory);
  if (needs.reply_bytes() > run.limits.reply_bytes_max)
    return "ERR the replies of the transaction may take " + std::to_string(needs.reply_bytes()) +
           " bytes, at most " + std::to_string(run.limits.reply_bytes_max) + " are allowed; nothing was done";
  return {};
}

/// transaction_words.hpp defines the arguments. If the whole reply is null or an error, nothing was changed.
void run_transaction(execution& run, arguments_view arguments, reply_builder& reply) {
  transaction_words words;
  if (const auto fault = read_transaction(arguments, words); !fault.empty()) return reply.error(fault);
  for (const auto& [spec, command_words] : words.commands)
    if (const auto fault = fault_of_version(run, *spec, command_words); !fault.empty())
      return reply.error(fault);
  transaction_needs needs{run.selected()};
  for (const auto& command : words.commands) needs.add(command);
  if (run.header.is_extended) make_room(run, needs.memory_bytes());
  const auto is_unchanged = [&](const watched_key& watched) {
    const database_scope scope{run, watched.database.value_or(run.database)};
    const auto* found = run.look(watched.key);
    return (found != nullptr ? found->revision() : 0) == watched.revision;
  };
  if (!std::ranges::all_of(words.watched, is_unchanged)) return reply.null_array();
  if (const auto refusal = refusal_of(run, needs, words); !refusal.empty()) return reply.error(refusal);
  const auto from = reply.size();
  reply.array(words.commands.size());
  for (const auto& [spec, command_words] : words.commands) {
    const auto before = reply.size();
    run.invoke(*spec, command_words.subspan(spec->name_words()), reply, before - from);
    // The reply sizes of scripts and scans are not known in advance.
    if (!run.header.is_extended || reply.size() - from <= run.limits.reply_bytes_max ||
        reply.size() - before <= spare_reply_bytes)
      continue;
    const auto error = run.header.is_bounded ? reply.error_at(before) : std::nullopt;
    reply.cut(before);
    reply.error(error ? error->substr(0, spare_reply_bytes)
                      : "ERR executed, but the replies of the transaction are too long");
  }
}

void run_inner(execution& run, arguments_view words, reply_builder& reply) {
  if (words[0] == transaction_name) return run_transaction(run, words.subspan(1), reply);
  const auto* spec = find_command(words);
  if (const auto fault = fault_of_inner(spec, words); !fault.empty()) return reply.error(fault);
  if (const auto fault = fault_of_version(run, *spec, words); !fault.empty()) return reply.error(fault);
  const auto arguments = words.subspan(spec->name_words());
  if (run.changes && run.header.is_extended) make_room_for(run, *spec, arguments);
  run.execute(*spec, arguments, reply);
}

/// Runs a blocking command of a session as a query. Only the log can decide any outcome other than waiting.
void probe_numbered(execution& run, bool is_new, arguments_view words, reply_builder& reply) {
  const auto* spec = find_command(words);
  std::string inner;
  reply_builder inner_reply{inner};
  if (is_new && spec && spec->has(trait::blocking)) run_inner(run, words, inner_reply);
  run.is_overdue |= !is_wait_reply(inner);
  reply.copy(inner);
}

void run_numbered(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto number = to_session_number(arguments[1]);
  const auto words = logged_inner(arguments);
  if (!number || words.empty()) return reply.error("ERR a malformed SESSION came");
  // Sessions are scoped by user. Otherwise one user could read the replies of another.
  const bool is_default = run.acting_name.empty() || run.acting_name == default_user;
  const auto client =
      is_default ? std::string{arguments[0]}
                 : std::string{arguments[0]}.append(session_name_bytes_max, ' ').append(run.acting_name);
  if (!run.changes) {
    const auto latest = run.state.sessions.latest_of(client);
    return probe_numbered(run, latest == 0 ? *number == 1 : *number > latest, words, reply);
  }
  auto& sessions = run.changes->sessions;
  const auto decision = sessions.begin(client, *number);
  if (decision == verdict::repeated) return reply.copy(sessions.reply_of(client));
  if (decision != verdict::fresh)
    return reply.error(refusal(decision, arguments[0], *number, sessions.latest_of(client)));
  std::string inner;
  reply_builder inner_reply{inner};
  run_inner(run, words, inner_reply);
  reply.copy(inner);
  if (!is_wait_reply(inner)) sessions.finish(client, *number, std::move(inner));
}

void never_logged(execution&, arguments_view, reply_builder& reply) { reply.error("ERR not a read"); }

void already_unwatched(execution&, arguments_view, reply_builder& reply) { reply.status("OK"); }

}  // namespace

command_rows wrapping_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
      {"session",     id::session,     write, -4, 0, 0, 0,  false, true,  "Runs a numbered command once, even if it is retried", for_anybody | no_script, run_numbered},
      {"stale",       id::stale,       read,  -3, 0, 0, 0,  false, true,  "Runs a read that may be stale, and returns its age", for_anybody | no_script, never_logged},
      {"transaction", id::transaction, write, -2, 0, 0, 0,  false, true,  "Runs commands atomically", hidden | for_anybody, run_transaction},
      {"multi",       id::multi,       local, 1,  0, 0, 0,  false, false, "Begins a transaction", on_transaction | fast},
      {"exec",        id::exec,        local, 1,  0, 0, 0,  false, true,  "Runs the transaction, unless a watched key has changed", on_transaction},
      {"discard",     id::discard,     local, 1,  0, 0, 0,  false, false, "Discards the transaction and unwatches all keys", on_transaction | fast},
      {"watch",       id::watch,       local, -2, 1, -1, 1, false, false, "Lets EXEC run only if the keys are unchanged", on_transaction | fast | blind},
      {"watchat",     id::watchat,     local, -3, 1, -1, 2, false, false, "Lets EXEC run only if the keys have these revisions", on_transaction | fast | blind},
      {"unwatch",     id::unwatch,     local, 1,  0, 0, 0,  false, false, "Unwatches all keys", on_transaction | fast | no_script, already_unwatched},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
