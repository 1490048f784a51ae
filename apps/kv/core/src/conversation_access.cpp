// SPDX-License-Identifier: BSD-3-Clause
#include <array>

#include "bulwark/kv/core/conversation.hpp"
#include "commands/execution.hpp"
#include "explain.hpp"

/// This file authenticates and authorizes the client. The state machine decides, but a node checks its own
/// copy of the settings first, so that unauthorized clients cannot write to the log.
namespace bulwark::kv {

namespace {

constexpr std::string_view is_unprotected =
    "DENIED Remote clients must log in as a user with a password. Set a password from the node's own host "
    "with CONFIG SET requirepass or ACL SETUSER";

constexpr std::string_view lacks_database =
    "ERR this connection has asked for a database that does not exist or was denied, so nothing was done; "
    "SELECT one of the databases 0 to 15";

bool uses_database(const command_spec& spec) {
  if (spec.first_key != 0 || spec.more_keys != movable_keys::none || spec.counts_its_keys()) return true;
  return spec.kind != command_kind::local && spec.has(trait::on_keys);
}

/// Adopts `received` unless it is older. A client whose user was deleted must not become a new user with the
/// same name.
void adopt_newer_settings(std::shared_ptr<const store_settings>& current,
                          std::shared_ptr<const store_settings> received, client_record& client) {
  if (!received || received == current || (current && received->revision < current->revision)) return;
  const auto* before = current && !client.user.empty() ? current->acting_as(client.user) : nullptr;
  const auto* after = before ? received->acting_as(client.user) : nullptr;
  // No real user name contains a space.
  if (after && after->since != before->since) client.user += " (deleted)";
  current = std::move(received);
}

}  // namespace

void conversation::follow_settings() {
  if (settings_ && !server_.may_have_settings_after(settings_->revision)) return;
  static const auto initial_settings = std::make_shared<const store_settings>();
  adopt_newer_settings(settings_, server_.settings(), client_);
  if (!settings_) settings_ = initial_settings;
}

/// Many clients only log that SELECT failed, for whatever reason, and would continue in the wrong database.
void conversation::note_selection(std::string_view database) {
  const auto number = to_integer(database).value_or(-1);
  // A SELECT that succeeds clears the flag again.
  if (!transaction_.open())
    client_.lacks_database = number != client_.database;
  else if (number < 0 || number >= database_count)
    client_.lacks_database = true;
}

void conversation::take_settings(std::string_view saved) {
  wire_reader in{saved};
  if (auto received = store_settings::read(in))
    adopt_newer_settings(settings_, std::make_shared<const store_settings>(*std::move(received)), client_);
}

/// Holds back the reply until this node has applied the new settings, so that they govern every command that
/// arrives after the reply. The wait is bounded, because the change takes effect anyway.
void conversation::hold_until_applied() {
  constexpr int turns_max = 500;
  const auto known = server_.settings();
  if (!known || known->revision >= settings_->revision || ++turns_held_ > turns_max) {
    turns_held_ = 0;
    if (!held_.empty()) last_reply_ = output_.size();
    output_ += std::exchange(held_, {});
    return;
  }
  if (held_.empty()) {
    held_ = output_.substr(last_reply_);
    output_.resize(last_reply_);
  }
  wait_ = std::chrono::milliseconds{2};
  awaiting_ = awaiting::turn;
}

void conversation::count_error(std::string_view neutral) {
  wire_reader in{neutral.substr(1)};
  const auto text = in.take<std::string_view>();
  server_.count_error(text.substr(0, text.find(' ')));
}

std::optional<denial> conversation::denial_of(const command_spec& spec, arguments_view words) const {
  const auto* account = settings_->acting_as(client_.user);
  return account ? account->objection_to(spec, words.subspan(spec.name_words())) : std::nullopt;
}

std::string conversation::objection_to(const command_spec& spec, arguments_view words) const {
  if (client_.only_listens() && !spec.name.ends_with("subscribe") && spec.id != command_id::ping &&
      spec.id != command_id::quit && spec.id != command_id::reset)
    return "ERR Can't execute '" + std::string{spec.name} +
           "': only (P|S)SUBSCRIBE / (P|S)UNSUBSCRIBE / PING / QUIT / RESET are allowed in this context";
  if (client_.lacks_database && uses_database(spec) && settings_->acting_as(client_.user))
    return std::string{lacks_database};
  if (spec.has(trait::for_anybody) || (settings_->revision == 0 && !client_.needs_password)) return {};
  const auto* account = settings_->acting_as(client_.user);
  if (!account) return std::string{lacks_login};
  if (client_.needs_password && account->takes_any_password) return std::string{is_unprotected};
  const auto denied = denial_of(spec, words);
  return denied ? denied->text() : "";
}

void conversation::note_if_denied(const command_spec* spec, arguments_view words, std::string_view fault) {
  if (!fault.starts_with("NOPERM")) return;
  if (spec->id == command_id::session || spec->id == command_id::stale)
    spec = find_command(words = words.subspan(spec->id == command_id::session ? 3 : 2));
  if (auto denied = denial_of(*spec, words))
    server_.note_denial({*std::move(denied), std::string{client_.user_name()}, client_,
                         transaction_.open() ? "multi" : "toplevel"});
}

/// The command stays in the parser until the login is decided.
conversation::need conversation::log_in(std::string_view name, std::string_view password) {
  if (refusal_) {
    reply_refusal();
    return need::more;
  }
  if (login_step_ == login_step::none) {
    const auto wait = server_.login_turn(client_);
    if (!wait) {
      reply_error("BUSY Too many logins from this address have failed; nothing was done");
      return need::more;
    }
    if (*wait > duration{}) {
      wait_ = wait;
      awaiting_ = awaiting::turn;
      return need::input;
    }
  }
  login_step_ = login_step::is_asked;
  login_name_ = name.substr(0, user::rule_bytes_max);
  const auto hash = server_.hash_of_password(password);
  begin_batch(consensus::request_kind::read, {}, batch_version::extended);
  batch_->add(command_id::authenticate, std::array<std::string_view, 2>{login_name_, hash});
  return need::submit;
}

void conversation::turn_came() {
  if (awaiting_ != awaiting::turn) return;
  awaiting_ = awaiting::nothing;
  if (!held_.empty()) return hold_until_applied();
  if (!in_doubt_ && !blocked_) login_step_ = login_step::has_turn;
}

void conversation::login_answered(consensus::outcome result, std::string_view answer) {
  batch_count_ = 0;
  login_step_ = login_step::is_decided;
  login_.reset();
  std::size_t executed = 0;
  std::string verdict;
  if (result == consensus::outcome::done && read_executed(answer, executed) && executed == 1 &&
      render(answer, protocol::resp2, verdict)) {
    take_settings(answer);
    if (verdict == ":1\r\n") login_ = login_name_;
    const auto* account = login_ ? settings_->acting_as(*login_) : nullptr;
    if (account && account->takes_any_password) server_.note_needless_password();
  } else if (login_name_ == default_user && settings_->acting_as({})) {
    login_ = "";  // The client gains no rights, so the cluster's answer does not matter.
  } else if (result != consensus::outcome::done) {
    login_step_ = login_step::none;
    if (parser_.parse() == request_parser::state::ready) parser_.pop();
    refuse_the_rest(result);
    return reply_error(explain(result));
  }
  if (!login_) server_.note_denial({{denial::cause::password, "AUTH"}, login_name_, client_});
}

}  // namespace bulwark::kv
