// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <caf/behavior.hpp>
#include <caf/error.hpp>
#include <caf/event_based_actor.hpp>
#include <caf/message_handler.hpp>
#include <caf/typed_response_promise.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <unordered_map>
#include <utility>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/consensus/replicated_error.hpp"
#include "bulwark/consensus/replicated_machine.hpp"

namespace bulwark::consensus {

/// A message as this program writes it, and how to write it for those who know fewer of its fields.
struct written_message {
  std::string body;
  const form_part* form = nullptr;  ///< lasts for ever; null: the members need not agree on it
  /// False if something would be lost by that.
  bool (*shorten)(std::string_view body, const form_part& as, std::string& shorter) = nullptr;
};

class schema_negotiator;
using forms_speaker = schema_negotiator;  ///< Release 0.2.0 used this name.

/// What stands before a replica and speaks the messages of a T; see replicated<T>.
class replicated_front : public system_actor {
 public:
  /// Gets what the machine replied, and how old that is if that was asked; or the error that is to be
  /// answered instead.
  using when_answered = std::function<void(std::string_view reply, at_most old, const caf::error& problem)>;
  /// The same with the form of the reply, which is empty if none is known.
  using when_replied = std::function<void(std::string_view reply, std::string_view form, at_most old,
                                          const caf::error& problem)>;

  /// `state`: name of the T among named_machines; empty if the replica's machine is that of the T alone.
  /// `board`: the one of that machine; null if this actor takes no part in what members agree on.
  replicated_front(caf::actor_config& config, caf::actor replica, std::string state = {},
                   std::shared_ptr<schema_table> board = {});
  ~replicated_front() override;
  const char* name() const override { return "bulwark.replicated"; }
  /// Whoever still waits is told that nobody can tell.
  void on_exit() override;

  /// Hands a command or a query to the replica. One with fields that not all members know waits until they
  /// do, for a while.
  void submit_command(std::size_t kind, const session_key* session, written_message what, when_replied then);
  void submit_command(std::size_t kind, const session_key* session, std::string_view body,
                      when_answered then);
  /// `limit`: null for a query that nothing may be missing from.
  void submit_query(std::size_t kind, const at_most* limit, written_message what, when_replied then);
  void submit_query(std::size_t kind, const at_most* limit, std::string_view body, when_answered then);

 protected:
  /// Takes part in what members agree on from now on. `own`: what this program knows.
  void speak_of_forms(const state_forms& own, state_forms baseline = {});
  bool takes(caf::mailbox_element& element) override;

 private:
  friend class schema_negotiator;

  struct open_request {
    std::uint8_t how;  ///< a request_kind
    std::size_t kind;
    std::optional<session_key> session;
    std::uint64_t age_ms;
    written_message what;
    when_replied then;
    instant until{};  ///< it waits to be handed to the replica
  };

  void submit_request(open_request what);
  /// None if the members would not understand all of it.
  std::optional<std::string> payload_of(const open_request& what);
  /// Hands the request to the replica, holds it or refuses it.
  void dispatch(std::uint64_t number);
  void hand_over(std::uint64_t number, std::string payload);
  void hold(std::uint64_t number);
  void try_again();
  void take(std::uint64_t number, std::string_view reply, at_most old);
  void answer(std::uint64_t number, std::string_view reply, std::string_view form, at_most old,
              const caf::error& problem);

  caf::actor replica_;
  const std::string state_;
  const std::shared_ptr<schema_table> board_;
  state_forms baseline_;  ///< None unless this is a library_state.
  std::unique_ptr<schema_negotiator> speaker_;
  std::unordered_map<std::uint64_t, open_request> open_;
  std::set<std::uint64_t> held_;  ///< of the open ones, those that the replica does not have
  bool looks_again_ = false;      ///< a message to do so is on its way
  instant agreed_until_{};        ///< the members have agreed on forms by then, or do not
  std::uint64_t requests_ = 0;
  std::uint64_t seed_;
};

namespace detail {

template <class Message>
bool shorten_message(std::string_view body, const form_part& as, std::string& shorter) {
  Message what{};
  Message kept{};
  if (!read_inspected(body, what) || !covers(form_of<Message>()->root(), as)) return false;
  append_inspected(shorter, what, &as);
  if (read_inspected_as(shorter, kept, &as) != reading::whole) return false;
  std::string again;
  append_inspected(again, kept);
  return again == body;
}

template <class Message>
written_message write_message(const Message& what) {
  written_message written{{}, &form_of<Message>()->root(), &shorten_message<Message>};
  append_inspected(written.body, what);
  return written;
}

/// A reply may have fields that are unknown here: who asked knows nothing of them.
template <class Reply>
bool read_reply(std::string_view bytes, std::string_view form, Reply& what) {
  if (form.empty()) return read_inspected_as(bytes, what, nullptr) != reading::failed;
  if (form == form_of<Reply>()->text()) return read_inspected(bytes, what);
  const auto as = object_form::parse(form);
  return as && read_inspected_as(bytes, what, &as->root()) != reading::failed;
}

/// `Age` is `at_most` if whoever asked wants to know how old the reply is, or nothing.
template <class Reply, class... Age>
replicated_front::when_replied deliver_to(caf::typed_response_promise<Reply, Age...> promise) {
  return [promise](std::string_view reply, std::string_view form, [[maybe_unused]] at_most old,
                   const caf::error& problem) mutable {
    Reply what{};
    if (problem)
      promise.deliver(problem);
    else if (read_reply(reply, form, what))
      promise.deliver(std::move(what), Age{old}...);
    else
      promise.deliver(caf::make_error(replicated_error::not_understood));
  };
}

template <class T, class Command>
caf::message_handler command_handlers(replicated_front* self, std::size_t kind) {
  using reply = reply_of_command<T, Command>;
  const auto submit = [self, kind](const session_key* session, const Command& what) {
    auto promise = self->make_response_promise<reply>();
    self->submit_command(kind, session, write_message(what), deliver_to(promise));
    return promise;
  };
  return {[submit](const Command& what) -> caf::result<reply> { return submit(nullptr, what); },
          [submit](const session_key& session, const Command& what) -> caf::result<reply> {
            return submit(&session, what);
          }};
}

template <class T, class Query>
caf::message_handler query_handler(replicated_front* self, std::size_t kind) {
  using reply = reply_of_query<T, Query>;
  return {[self, kind](const Query& what) -> caf::result<reply> {
            auto promise = self->make_response_promise<reply>();
            self->submit_query(kind, nullptr, write_message(what), deliver_to(promise));
            return promise;
          },
          [self, kind](const at_most& limit, const Query& what) -> caf::result<reply, at_most> {
            auto promise = self->make_response_promise<reply, at_most>();
            self->submit_query(kind, &limit, write_message(what), deliver_to(promise));
            return promise;
          }};
}

template <class T, class... Commands, class... Queries>
caf::behavior front_behavior(replicated_front* self, message_list<Commands...>, message_list<Queries...>) {
  caf::message_handler all;
  std::size_t kind = 0;
  ((all = all.or_else(command_handlers<T, Commands>(self, kind++))), ...);
  kind = 0;
  ((all = all.or_else(query_handler<T, Queries>(self, kind++))), ...);
  return all;
}

template <class T>
class front_of final : public replicated_front {
 public:
  using replicated_front::replicated_front;
  caf::behavior make_behavior() override {
    speak_of_forms(forms_of<T>(), baseline_of<T>());
    return front_behavior<T>(this, typename T::commands{}, typename T::queries{});
  }
};

}  // namespace detail

}  // namespace bulwark::consensus
