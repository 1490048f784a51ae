// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/conversation.hpp"
#include "commands/blocking.hpp"
#include "session_words.hpp"
#include "words.hpp"

/// This file runs blocking commands. Each attempt is first a read, so that an idle client writes nothing. If
/// the read finds an element, the same batch goes to the log, and is resent until its outcome is known. If
/// either finds nothing, the client waits until this node applies a change of one of its keys.
namespace bulwark::kv {

namespace {

using wake_signal = blocked_clients::signal;

/// A key takes about this much in the queues, in addition to three copies of its name.
constexpr std::size_t waiting_bytes_per_word = 256;

/// Clients share a queue if they compete for elements. A reader of a stream without a group competes with
/// nobody.
std::string queue_for(const command_spec& spec, arguments_view words, std::uint64_t client) {
  if (!spec.has(trait::on_streams)) return spec.has(trait::on_lists) ? "list" : "zset";
  if (equal_ignoring_case(words[1], "group")) return "group " + std::string{words[2]};
  return std::to_string(client);
}

}  // namespace

/// If a key named "block" is mistaken for the option, the state machine still replies at once.
bool conversation::may_block(const command_spec& spec, arguments_view words) {
  if (spec.id == command_id::session) return may_block(*find_command(words.subspan(3)), words.subspan(3));
  return spec.has(trait::blocking) && (!spec.has(trait::on_streams) || has_word(words, "block"));
}

conversation::need conversation::begin_blocking(const command_spec& spec, arguments_view words) {
  if (batch_) return need::submit;
  const auto held_bytes = 3 * bytes_in(words) + waiting_bytes_per_word * words.size();
  if (!server_.take_bytes(held_bytes)) {
    refuse_the_rest(consensus::outcome::overloaded);
    reply_error(refusal_->text);
    return need::more;
  }
  show_to_monitors(spec, words);
  blocked_ = blocked_command{spec.id, {words.begin() + 1, words.end()}, held_bytes};
  if (spec.id == command_id::session) {
    blocked_->arguments.emplace(blocked_->arguments.begin() + 2, session_time);
    words = words.subspan(3);
  }
  const auto& inner = *find_command(words);
  std::vector<database_key> keys;
  for_each_key(inner, words, [&](std::size_t at) { keys.emplace_back(client_.database, words[at]); });
  if (inner.last_key == 2) keys.pop_back();  // This is the destination of a move.
  server_.with_blocked_clients([&](blocked_clients& all) {
    all.add(client_.id, std::move(keys), queue_for(inner, words, client_.id));
  });
  parser_.pop();
  return go_on_blocking();
}

void conversation::blocking_timed_out() {
  if (blocked_ && blocked_->has_waited) blocked_->next = wake_signal::time_out;
}

/// No attempt is under way, so the command can end here without losing an element.
conversation::need conversation::go_on_blocking() {
  auto next = std::exchange(blocked_->next, wake_signal::none);
  server_.with_blocked_clients(
      [&](blocked_clients& all) { next = std::max(next, all.take_signal(client_.id)); });
  if (!blocked_->has_waited) return submit_blocked_command(blocking_mode::first_attempt);
  if (draining_) next = wake_signal::time_out;
  if (input_ended_) {
    finished_ = true;
  } else if (next == wake_signal::none) {
    return need::input;
  } else if (next == wake_signal::retry) {
    return submit_blocked_command(blocking_mode::after_waiting);
  } else if (next == wake_signal::fail) {
    reply_error("UNBLOCKED client unblocked via CLIENT UNBLOCK");
  } else if (blocked_->id == command_id::session) {
    // The session must record the null, or an attempt from an earlier connection could still pop an element.
    return submit_blocked_command(blocking_mode::never);
  } else {
    std::string neutral;
    reply_builder{neutral}.null_array();
    say(neutral);
  }
  end_blocking();
  return need::more;
}

conversation::need conversation::submit_blocked_command(blocking_mode mode) {
  using consensus::request_kind;
  begin_batch(mode == blocking_mode::never ? request_kind::write : request_kind::read, {},
              batch_version::typed);
  auto attempt = header(batch_version::typed);
  attempt.blocking = mode;
  attempt.identity.sent_after = server_.applied_batches();
  batch_.emplace(limits_.batches, attempt);
  batch_->add(blocked_->id,
              std::vector<std::string_view>{blocked_->arguments.begin(), blocked_->arguments.end()});
  if (mode == blocking_mode::never) end_blocking();
  return need::submit;
}

/// Returns false if the outcome goes to the client.
bool conversation::stays_blocked(consensus::outcome result, std::string_view answer) {
  using consensus::outcome;
  std::size_t executed = 0;
  if (result == outcome::done && needs_log(answer) && kind_ == consensus::request_kind::read) {
    if (input_ended_ && blocked_->has_waited) return true;
    kind_ = consensus::request_kind::write;
    resumed_ = std::exchange(kept_, {});
  } else if (result == outcome::done && read_executed(answer, executed) && is_wait_reply(answer)) {
    const auto timeout = read_wait_reply(answer, blocked_->arguments);
    if (!std::exchange(blocked_->has_waited, true)) blocking_timeout_ = timeout;
    server_.with_blocked_clients([&](blocked_clients& all) { all.park(client_.id); });
  } else if (result != outcome::done && result != outcome::unknown && blocked_->has_waited) {
    blocked_->next = std::max(blocked_->next, wake_signal::retry);
    back_off();
  } else {
    end_blocking();
  }
  return is_blocked();
}

void conversation::end_blocking() {
  if (!blocked_) return;
  server_.give_back_bytes(blocked_->held_bytes);
  blocked_.reset();
  server_.with_blocked_clients([&](blocked_clients& all) { all.remove(client_.id); });
}

}  // namespace bulwark::kv
