// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/conversation.hpp"

#include <algorithm>
#include <vector>

#include "bulwark/actors/core/invariant.hpp"
#include "commands/arguments.hpp"
#include "commands/execution.hpp"
#include "commands/secrets.hpp"
#include "commands/set_options.hpp"
#include "explain.hpp"
#include "local/channels.hpp"
#include "local/local_call.hpp"
#include "session_words.hpp"
#include "stale_words.hpp"

namespace bulwark::kv {

namespace {

using consensus::outcome;
using consensus::request_kind;

/// A web page can have a browser send an HTTP request here, with commands in its body.
bool is_http(std::string_view command) {
  return equal_ignoring_case(command, "post") || equal_ignoring_case(command, "host:");
}

}  // namespace

conversation::conversation(const conversation_limits& limits, client_record client, server_view& server)
    : limits_{limits},
      client_{std::move(client)},
      server_{server},
      parser_{limits.requests},
      transaction_{limits.transactions, limits.requests.command_bytes_max, server} {}

conversation::need conversation::advance() {
  const auto next = process_input();
  if (next != need::more && !asks_for_messages_ && !awaits_status()) {
    listens_behind_.reset();
    const bool may_subscribe_next = (next == need::submit || awaits_answer()) && buffered() > 0;
    if (!may_subscribe_next) order_.end_subscribing();
  }
  return next;
}

conversation::need conversation::process_input() {
  if (awaiting_ != awaiting::nothing || finished_) return need::input;
  if (!resumed_.empty()) return need::submit;
  if (dump_) return go_on_dumping();
  if (blocked_) return go_on_blocking();
  follow_settings();
  is_short_of_memory_ = server_.is_short_of_memory();
  if (client_.monitors) say_shown();
  if (finished_) return need::input;
  for (;;) {
    if (ready_output() >= limits_.output_bytes_step) return stop_or_submit(need::more);
    parser_.set_stranger(settings_->revision > 0 && client_.user.empty() && !settings_->acting_as({}));
    const auto state = parser_.parse();
    if (state == request_parser::state::incomplete) {
      if ((input_ended_ || (ends_soon_ && buffered() == 0)) && !batch_) finished_ = true;
      return stop_or_submit(need::input);
    }
    if (state == request_parser::state::failed) {
      if (batch_) return need::submit;
      reply_error("ERR " + std::string{parser_.error()});
      finished_ = true;
      return need::input;
    }
    const auto arguments = parser_.arguments();
    const bool user_is_deleted =
        !client_.user.empty() && login_step_ != login_step::is_decided && !settings_->acting_as(client_.user);
    if (is_http(arguments[0]) || user_is_deleted) {  // as Redis does, without a word
      if (batch_) return need::submit;
      finished_ = true;
      return need::input;
    }
    const auto* spec = find_command(arguments);
    if (spec && !refusal_ && order_.must_wait(*spec, *settings_, buffered()))
      return stop_or_submit(need::input);
    if (spec && std::exchange(client_.command, spec->name).data() != spec->name.data())
      server_.note_command(client_.id, spec->name);
    if (spec && spec->id == command_id::select && arguments.size() == 2) note_selection(arguments[1]);
    const auto what =
        concerns_transaction(spec) ? go_on_in_transaction(spec, arguments) : carry_out(spec, arguments);
    if (what != need::more) return what;
    parser_.pop();
  }
}

/// Returns need::more once the command is answered, or in the batch.
conversation::need conversation::carry_out(const command_spec* spec, arguments_view arguments) {
  const bool replicated =
      spec != nullptr && spec->kind != command_kind::local && fault_of(spec, arguments).empty();
  if (batch_ && (is_alone_ || submitted_database_))
    return need::submit;  // what may be done next depends on it
  if (replicated && !refusal_) {
    if (may_block(*spec, arguments)) return begin_blocking(*spec, arguments);
    if (!add_to_batch(*spec, arguments.subspan(spec->name_words()))) return need::submit;
    show_to_monitors(*spec, arguments);
    return need::more;
  }
  if (batch_) return need::submit;  // the replies of the batch come first
  if (!replicated) return answer_locally(spec, arguments);
  reply_refusal();
  return need::more;
}

std::string conversation::fault_of(const command_spec* spec, arguments_view arguments) const {
  if (parser_.is_oversized())
    return "ERR the command is too long: at most " + std::to_string(limits_.requests.bulk_bytes_max) +
           " bytes for an argument, and " + std::to_string(limits_.requests.command_bytes_max) +
           " for all; at most " + std::to_string(limits_.requests.arguments_max) +
           " arguments; split it into several commands";
  if (spec == nullptr) return unknown_command(arguments);
  if (!arity_fits(*spec, arguments.size())) return wrong_arity(*spec);
  if (spec->id == command_id::session || spec->id == command_id::stale) {
    const bool is_session = spec->id == command_id::session;
    if (auto fault = is_session ? fault_of_session(arguments) : fault_of_stale(arguments); !fault.empty())
      return fault;
    const auto inner = arguments.subspan(is_session ? 3 : 2);
    return fault_of(find_command(inner), inner);
  }
  if (!keys_fit(*spec, arguments))
    return "ERR key is too long: at most " + std::to_string(limits_.key_bytes_max) + " bytes";
  auto objection = objection_to(*spec, arguments);
  if (objection.empty() && spec->grows && is_short_of_memory_) return std::string{near_memory_limit};
  return objection;
}

conversation::need conversation::stop_or_submit(need otherwise) { return batch_ ? need::submit : otherwise; }

/// Until the store is extended, what 0.1.0 knows does not share the fate of what it does not.
bool conversation::fits_into_batch(arguments_view arguments, batch_version needed) const {
  return !is_alone_ && version_ == version_with(needed) && batch_->count() < limits_.batch_commands_max &&
         batch_->bytes() + bytes_in(arguments) <= limits_.batch_bytes_max;
}

batch_version conversation::version_with(batch_version needed) const {
  if (settings_->is_typed || client_.database != 0) return batch_version::typed;
  return settings_->revision > 0 ? std::max(needed, batch_version::extended) : needed;
}

batch_header conversation::header(batch_version needed) const {
  const auto version = version_with(needed);
  return {version != batch_version::plain, client_.user,    client_.spoken, {},
          version == batch_version::typed, client_.database};
}

void conversation::begin_batch(request_kind kind, std::chrono::milliseconds at_most, batch_version needed) {
  batch_.emplace(limits_.batches, header(needed));
  version_ = version_with(needed);
  kind_ = kind;
  at_most_ = at_most;
  batch_returns_values_ = numbered_ = is_alone_ = by_log_ = false;
  receptions_.clear();
}

/// A batch has one age. False if the one at hand is full, or of another.
bool conversation::add_stale(arguments_view arguments) {
  const auto at_most = *to_age(arguments[0]);
  const auto& spec = *find_command(arguments.subspan(1));
  const auto inner = arguments.subspan(1 + spec.name_words());
  const auto needed = version_for(spec, inner);
  if (batch_ &&
      (kind_ != request_kind::stale_read || at_most_ != at_most || !fits_into_batch(arguments, needed)))
    return false;
  if (!batch_) begin_batch(request_kind::stale_read, at_most, needed);
  batch_->add(spec.id, inner);
  return true;
}

void conversation::add_alone(const command_spec& spec, arguments_view arguments) {
  const auto words = without_secrets(spec, arguments, server_);
  begin_batch(request_kind::write, {}, batch_version::extended);
  is_alone_ = true;
  batch_->add(spec.id, std::vector<std::string_view>{words.begin(), words.end()});
}

/// False if the batch is full, or of stale reads.
bool conversation::add_to_batch(const command_spec& spec, arguments_view arguments) {
  if (spec.id == command_id::stale) return add_stale(arguments);
  if (spec.has(trait::alone)) return !batch_ && (add_alone(spec, arguments), true);
  const bool is_session = spec.id == command_id::session;
  const auto& inner = is_session ? *find_command(arguments.subspan(2)) : spec;
  const auto needed = version_for(inner, is_session ? arguments.subspan(2 + inner.name_words()) : arguments);
  if (batch_ && (kind_ == request_kind::stale_read || !fits_into_batch(arguments, needed))) return false;
  if (!batch_) begin_batch(request_kind::read, {}, needed);
  if (spec.kind == command_kind::write) kind_ = request_kind::write;
  batch_returns_values_ |= may_return_values(spec, arguments);
  if (spec.has(trait::on_channels))
    receptions_.emplace_back(batch_->count(),
                             server_.receptions_of(arguments[0], spec.id == command_id::spublish));
  if (is_session)
    add_session(arguments[0], arguments[1], arguments.subspan(2));
  else
    batch_->add(spec.id, arguments);
  return true;
}

void conversation::add_session(std::string_view client, std::string_view number, arguments_view inner) {
  std::vector<std::string_view> words{client, number, session_time};
  words.insert(words.end(), inner.begin(), inner.end());
  batch_->add(command_id::session, words);
  numbered_ = true;
}

bool conversation::keys_fit(const command_spec& spec, arguments_view arguments) const {
  bool fit = true;
  for_each_key(spec, arguments,
               [&](std::size_t at) { fit &= arguments[at].size() <= limits_.key_bytes_max; });
  return fit;
}

/// Returns need::more once the command is answered.
conversation::need conversation::answer_locally(const command_spec* spec, arguments_view arguments) {
  if (const auto fault = fault_of(spec, arguments); !fault.empty()) {
    if (listens_behind_) follow_subscriptions(arguments);
    note_if_denied(spec, arguments, fault);
    reply_error(fault);
    return need::more;
  }
  const auto rest = arguments.subspan(spec->name_words());
  if (const auto shown = credentials_in(*spec, rest); shown && login_step_ != login_step::is_decided)
    return log_in(shown->user, shown->password);
  const bool subscribes = subscribes_to_messages(*spec, rest);
  if (subscribes) order_.begin_subscribing();
  if (spec->has(trait::needs_status) && !status_asked_ && !(subscribes && listens_behind_)) {
    awaiting_ = awaiting::status;
    return need::status;
  }
  if (subscribes && !listens_behind_) return begin_listening();
  if (spec->id == command_id::sync && client_.wants_dump) return begin_dump();
  show_to_monitors(*spec, arguments);
  std::string neutral;
  reply_builder reply{neutral};
  local_call call{client_, server_, *settings_, status_, login_};
  try {
    if (spec->has(trait::container) && !rest.empty())
      answer_for_container(*spec, rest, reply);
    else
      spec->answer(call, rest, reply);
  } catch (const command_error& error) {
    reply.error(error.text);
  }
  say(neutral);
  if (spec->id == command_id::reset) transaction_.forget();
  if (spec->name.ends_with("subscribe") || spec->id == command_id::reset) follow_subscriptions(rest);
  if (spec->has(trait::pubsub) && status_ && !master_) master_ = address_for(client_, server_, status_);
  status_asked_ = false;
  status_.reset();
  login_step_ = login_step::none;
  server_.count_commands(1);
  if (!(finished_ |= call.closes)) return need::more;
  parser_.pop();
  return need::input;
}

conversation::submission conversation::take_submit() {
  awaiting_ = awaiting::answer;
  if (!resumed_.empty()) {
    kept_ = std::move(resumed_);
    resumed_.clear();
    prepare_for_resending(kept_);
    return {by_log_ ? request_kind::write : kind_, kept_, at_most_};
  }
  BULWARK_INVARIANT(batch_.has_value());
  batch_count_ = batch_->count();
  for (auto& one : receptions_) one.first = batch_count_ - one.first;
  std::ranges::reverse(receptions_);
  repeatable_ = numbered_ && batch_count_ == 1;
  submission result{kind_, std::move(*batch_).take(), at_most_};
  batch_.reset();
  prepare_for_resending(result.payload);
  const bool may_come_in_parts =
      batch_returns_values_ || batch_count_ * short_reply_bytes_max >= limits_.batches.reply_bytes_stop;
  kept_ =
      may_come_in_parts || resends_left_ > 0 || kind_ != request_kind::write ? result.payload : std::string{};
  server_.count_commands(batch_count_);
  return result;
}

void conversation::answered(outcome result, std::string_view reply, std::chrono::milliseconds age) {
  if (!awaits_answer()) return;
  if (result == outcome::unknown && !awaits_write()) result = outcome::not_done;  // as if never asked
  awaiting_ = awaiting::nothing;
  if (resends(result, reply) || (blocked_ && stays_blocked(result, reply))) return;
  if (submitted_database_) follow_queued_selection(result, reply);
  if (result == outcome::done && goes_on_by_log(reply, age)) return;
  if (login_step_ == login_step::is_asked) {
    login_answered(result, reply);
  } else if (dump_) {
    piece_answered(result, reply);
  } else if (asks_for_messages_) {
    messages_counted(result, reply);
  } else if (!watching_.empty()) {
    revisions_answered(result, reply);
  } else if (result == outcome::done) {
    render_answers(reply, age);
  } else {
    for (std::size_t i = 0; i < batch_count_; ++i) reply_error(explain(result));
    refuse_the_rest(result);
    refusal_->commands = std::exchange(batch_count_, 0);
  }
  if (batch_count_ == 0) std::string{}.swap(kept_);  // an assignment would keep its memory
}

/// Whether the rest of a read is submitted as a write; then what has come of it is answered.
bool conversation::goes_on_by_log(std::string_view answer, std::chrono::milliseconds age) {
  std::size_t executed = 0;
  if (!needs_log(answer) || by_log_ || !read_executed(answer, executed) || executed >= batch_count_)
    return false;
  for (std::size_t i = 0; i < executed; ++i, --batch_count_)
    if (!render_answer(answer, age)) reply_error(explain(outcome::done));
  resumed_ = without_first(kept_, executed, header(std::max(version_, batch_version::extended)));
  return by_log_ = true;
}

/// Takes one from the front. That of a stale read stands behind its age.
bool conversation::render_answer(std::string_view& answers, std::chrono::milliseconds age) {
  if (answers.starts_with('-')) count_error(answers);
  if (!receptions_.empty() && render_receptions(answers)) return true;
  if (kind_ != request_kind::stale_read) return render(answers, client_.spoken, output_);
  const auto before = output_.size();
  output_ += "*2\r\n:" + std::to_string(age.count()) + "\r\n";
  if (render(answers, client_.spoken, output_)) return true;
  output_.resize(before);
  return false;
}

void conversation::render_answers(std::string_view answer, std::chrono::milliseconds age) {
  std::size_t executed = 0;
  bool good = read_executed(answer, executed);
  // So a leader of 0.1.0 answers what it does not understand.
  const auto fault =
      good && executed == 0 && version_ != batch_version::plain ? lacks_upgrade : explain(outcome::done);
  good = good && executed > 0 && executed <= batch_count_;
  const bool has_succeeded = !answer.starts_with('-');
  for (std::size_t i = 0; good && i < executed; ++i) {
    last_reply_ = output_.size();
    good = render_answer(answer, age);
    if (good) --batch_count_;
  }
  if (good && is_alone_) {
    // Who sets the first password is not locked out by it.
    if (has_succeeded && client_.user.empty()) client_.user = default_user;
    take_settings(answer);
    if (has_succeeded) hold_until_applied();
  }
  if (good && batch_count_ > 0) resumed_ = without_first(kept_, executed);
  if (!resumed_.empty()) return;
  for (; batch_count_ > 0; --batch_count_) reply_error(fault);
}

void conversation::status_known(std::optional<replica_view> status) {
  if (!awaits_status()) return;
  awaiting_ = awaiting::nothing;
  status_asked_ = true;
  status_ = std::move(status);
}

void conversation::refuse_the_rest(outcome why) { refusal_ = refusal{explain_rest(why), 1}; }

void conversation::reply_refusal() {
  reply_error(refusal_->text);
  ++refusal_->commands;
}

void conversation::say(std::string_view neutral) {
  while (!neutral.empty()) {
    last_reply_ = output_.size();
    if (neutral.starts_with('-')) count_error(neutral);
    BULWARK_INVARIANT(render(neutral, client_.spoken, output_));
  }
}

void conversation::reply_error(std::string_view text) {
  std::string neutral;
  reply_builder{neutral}.error(text);
  say(neutral);
}

void conversation::reply_status(std::string_view text) {
  last_reply_ = output_.size();
  output_.append("+").append(text).append("\r\n");
  server_.count_commands(1);
}

}  // namespace bulwark::kv
