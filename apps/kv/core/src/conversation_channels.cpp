// SPDX-License-Identifier: BSD-3-Clause
#include <utility>

#include "bulwark/kv/core/conversation.hpp"
#include "explain.hpp"
#include "local/local_call.hpp"
#include "local/monitor.hpp"

/// This file delivers pushes: published messages, Sentinel events and MONITOR lines.
namespace bulwark::kv {

/// Asks the log where a subscription begins. The command stays in the parser until that is known.
conversation::need conversation::begin_listening() {
  if (refusal_) {
    status_asked_ = false;
    reply_refusal();
    return need::more;
  }
  inbox_.expect();
  asks_for_messages_ = true;
  begin_batch(consensus::request_kind::read, {}, batch_version::extended);
  batch_->add(command_id::messages, arguments_view{});
  return need::submit;
}

void conversation::messages_counted(consensus::outcome result, std::string_view answer) {
  asks_for_messages_ = false;
  batch_count_ = 0;
  if (result == consensus::outcome::done) {
    std::size_t executed = 0;
    std::vector<std::int64_t> count;
    // A leader of release 0.1.0 executes nothing here, and cannot have published any message.
    const bool is_parsed = read_executed(answer, executed);
    if (is_parsed && (executed == 0 || (read_integers(answer, count) && count.size() == 1))) {
      listens_behind_ = count.empty() ? 0 : static_cast<std::uint64_t>(count[0]);
      return;
    }
    if (is_parsed && answer.starts_with('-')) {
      say(answer);
    } else {
      reply_error(explain(result));
    }
  } else {
    refuse_the_rest(result);
    reply_error(explain(result));
  }
  status_asked_ = false;
  if (parser_.parse() == request_parser::state::ready) parser_.pop();
  follow_subscriptions();
}

void conversation::follow_subscriptions(arguments_view changed) {
  has_subscription_change_ = true;
  inbox_.follow(client_, listens_behind_, changed);
  if (!listens()) listens_behind_.reset();  // A closed inbox misses messages.
  say_messages();
}

void conversation::heard(published_messages messages) {
  if (finished_) return;
  inbox_.add(std::move(messages));
  follow_settings();
  say_messages();
}

void conversation::say_messages() {
  const bool is_authorized = std::exchange(listens_by_, settings_->revision) == settings_->revision;
  std::string neutral;
  reply_builder pushes{neutral};
  if ((is_authorized || !listens() || client_.may_listen(*settings_)) && inbox_.take(pushes))
    say(neutral);
  else
    finished_ = true;
}

void conversation::leader_known(const replica_view& status) {
  constexpr int checks_without_quorum_max = 10;
  if ((client_.subscriptions() == 0 && !blocked_) || finished_) return;
  // The majority may be publishing meanwhile, so the client should reconnect to another node.
  looks_without_quorum_ = status.quorum ? 0 : looks_without_quorum_ + 1;
  const bool is_popping = blocked_ && (awaits_write() || in_doubt_);
  if (looks_without_quorum_ > checks_without_quorum_max && (listens() || blocked_) && !is_popping) {
    finished_ = true;
    end_blocking();
  }
  if (status.leader == 0 || finished_ || client_.subscriptions() == 0) return;
  const auto now = address_for(client_, server_, status);
  const auto before = std::exchange(master_, now).value_or(now);
  std::string neutral;
  reply_builder pushes{neutral};
  if (before != now) announce_leader(client_, server_, before, now, pushes);
  say(neutral);
}

/// `answers` holds the remaining replies of the batch. If the next one belongs to PUBLISH, it is consumed and
/// rendered with the number of receivers.
bool conversation::render_receptions(std::string_view& answers) {
  if (receptions_.back().first != batch_count_) return false;
  const auto count = receptions_.back().second;
  receptions_.pop_back();
  std::string machine_reply;
  if (!answers.starts_with(':') || !render(answers, client_.spoken, machine_reply)) return false;
  output_ += ':' + std::to_string(count) + "\r\n";
  return true;
}

void conversation::show_to_monitors(const command_spec& spec, arguments_view words) {
  if (!server_.is_monitored()) return;
  if (const auto line = monitor_line(client_, spec, words); !line.empty()) server_.show_to_monitors(line);
}

void conversation::say_shown() {
  if (!client_.may_listen(*settings_)) {
    finished_ = true;
    return;
  }
  const auto lines = server_.take_shown(client_.id);
  if (!lines.empty()) last_reply_ = output_.size();
  output_ += lines;
}

}  // namespace bulwark::kv
