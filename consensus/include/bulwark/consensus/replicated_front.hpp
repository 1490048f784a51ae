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

namespace bulwark {
class admission_control;
}

namespace bulwark::consensus {

/// A serialized message, with a function that converts it for members that support fewer of its fields.
struct written_message {
  std::string body;
  /// The layout has static lifetime. It is null if the members need not agree on it.
  const form_part* form = nullptr;
  /// Converts `body` to `layout`. Returns false if that would lose data.
  bool (*shorten)(std::string_view body, const form_part& layout, std::string& shorter) = nullptr;
  bool is_new_work = false;  ///< An overloaded replica may refuse the message.
};

class schema_negotiator;
using forms_speaker = schema_negotiator;  ///< Release 0.2.0 used this name.

/// A proxy actor that translates the messages of a T into requests to a replica. See replicated<T>.
class replicated_front : public system_actor {
 public:
  /// Receives the state machine's reply or an error. `staleness` is the age of the reply to a stale read.
  using when_answered =
      std::function<void(std::string_view reply, at_most staleness, const caf::error& error)>;
  /// Like when_answered, but also receives the layout of the reply, which is empty if it is unknown.
  using when_replied = std::function<void(std::string_view reply, std::string_view form, at_most staleness,
                                          const caf::error& error)>;

  /// `state` is the name of the T in named_machines, or empty if the T is the replica's only state. `schemas`
  /// is the table of that state machine, or null if this actor takes no part in schema negotiation.
  replicated_front(caf::actor_config& config, caf::actor replica, std::string state = {},
                   std::shared_ptr<schema_table> schemas = {});
  ~replicated_front() override;
  const char* name() const override { return "bulwark.replicated"; }
  /// Fails pending commands with `unknown` and pending queries with `not_done`.
  void on_exit() override;

  /// Submits a command to the replica. A command or query that uses fields which some members do not support
  /// waits for a limited time until they do.
  void submit_command(std::size_t kind, const session_key* session, written_message content,
                      when_replied callback);
  void submit_command(std::size_t kind, const session_key* session, std::string_view body,
                      when_answered callback);
  /// Submits a query. `limit` is the maximum staleness, or null for a linearizable read.
  void submit_query(std::size_t kind, const at_most* limit, written_message content, when_replied callback);
  void submit_query(std::size_t kind, const at_most* limit, std::string_view body, when_answered callback);

 protected:
  /// Starts schema negotiation. `own` has the layouts that this program supports.
  void speak_of_forms(const state_forms& own, state_forms baseline = {});
  bool takes(caf::mailbox_element& element) override;

 private:
  friend class schema_negotiator;

  struct pending_request {
    std::uint8_t access;  ///< This holds a request_kind.
    std::size_t kind;
    std::optional<session_key> session;
    std::uint64_t age_ms;
    written_message content;
    when_replied callback;
    instant deadline{};         ///< A deferred request fails after this time.
    instant caller_deadline{};  ///< Nobody waits for the answer after this time.
  };

  void submit_request(pending_request pending);
  /// Encodes the request in the agreed layout. Returns nullopt if it must wait for a new agreement.
  std::optional<std::string> payload_of(const pending_request& pending);
  /// Sends the request to the replica, defers it or rejects it.
  void dispatch(std::uint64_t number);
  void send_to_replica(std::uint64_t number, std::string payload);
  void defer(std::uint64_t number);
  void retry_deferred();
  void handle_reply(std::uint64_t number, std::string_view reply, at_most staleness);
  void complete(std::uint64_t number, std::string_view reply, std::string_view form, at_most staleness,
                const caf::error& error);

  caf::actor replica_;
  const std::string state_;
  const std::shared_ptr<schema_table> schemas_;
  state_forms baseline_;  ///< This is empty unless the T is a library_state.
  std::unique_ptr<schema_negotiator> negotiator_;
  std::unordered_map<std::uint64_t, pending_request> pending_;
  /// This keeps a flood out of the replica's mailbox, where heartbeats would wait behind it.
  std::unique_ptr<admission_control> admission_;
  std::set<std::uint64_t> deferred_;  ///< These pending requests wait for an agreement.
  bool is_retry_scheduled_ = false;
  instant first_agreement_deadline_{};        ///< Requests wait for the first agreement until this time.
  instant caller_deadline_ = instant::max();  ///< This belongs to the message that is being handled.
  std::uint64_t request_count_ = 0;
  std::uint64_t seed_;
};

namespace detail {

template <class Message>
bool shorten_message(std::string_view body, const form_part& layout, std::string& shorter) {
  Message original{};
  Message truncated{};
  if (!read_inspected(body, original) || !covers(form_of<Message>()->root(), layout)) return false;
  append_inspected(shorter, original, &layout);
  if (read_inspected_as(shorter, truncated, &layout) != reading::whole) return false;
  std::string round_trip;
  append_inspected(round_trip, truncated);
  return round_trip == body;
}

template <class Message>
written_message write_message(const Message& content) {
  written_message written{{}, &form_of<Message>()->root(), &shorten_message<Message>};
  append_inspected(written.body, content);
  return written;
}

/// Most messages to a library_state finish work that was admitted earlier. The others say so.
template <class T, class Message>
written_message write_request(const Message& content) {
  auto written = write_message(content);
  written.is_new_work = !library_state<T> || requires { Message::is_new_work; };
  return written;
}

/// Decodes a reply. Fields that this program does not know are skipped, because the caller cannot use them.
template <class Reply>
bool read_reply(std::string_view bytes, std::string_view form, Reply& decoded) {
  if (form.empty()) return read_inspected_as(bytes, decoded, nullptr) != reading::failed;
  if (form == form_of<Reply>()->text()) return read_inspected(bytes, decoded);
  const auto layout = object_form::parse(form);
  return layout && read_inspected_as(bytes, decoded, &layout->root()) != reading::failed;
}

/// `Age` is `at_most` if the caller expects the age of the reply, and an empty pack otherwise.
template <class Reply, class... Age>
replicated_front::when_replied deliver_to(caf::typed_response_promise<Reply, Age...> promise) {
  return [promise](std::string_view reply, std::string_view form, [[maybe_unused]] at_most staleness,
                   const caf::error& error) mutable {
    Reply decoded{};
    if (error)
      promise.deliver(error);
    else if (read_reply(reply, form, decoded))
      promise.deliver(std::move(decoded), Age{staleness}...);
    else
      promise.deliver(caf::make_error(replicated_error::not_understood));
  };
}

template <class T, class Command>
caf::message_handler command_handlers(replicated_front* self, std::size_t kind) {
  using reply = reply_of_command<T, Command>;
  const auto submit = [self, kind](const session_key* session, const Command& content) {
    auto promise = self->make_response_promise<reply>();
    self->submit_command(kind, session, write_request<T>(content), deliver_to(promise));
    return promise;
  };
  return {[submit](const Command& content) -> caf::result<reply> { return submit(nullptr, content); },
          [submit](const session_key& session, const Command& content) -> caf::result<reply> {
            return submit(&session, content);
          }};
}

template <class T, class Query>
caf::message_handler query_handler(replicated_front* self, std::size_t kind) {
  using reply = reply_of_query<T, Query>;
  return {[self, kind](const Query& content) -> caf::result<reply> {
            auto promise = self->make_response_promise<reply>();
            self->submit_query(kind, nullptr, write_request<T>(content), deliver_to(promise));
            return promise;
          },
          [self, kind](const at_most& limit, const Query& content) -> caf::result<reply, at_most> {
            auto promise = self->make_response_promise<reply, at_most>();
            self->submit_query(kind, &limit, write_request<T>(content), deliver_to(promise));
            return promise;
          }};
}

template <class T, class... Commands, class... Queries>
caf::behavior front_behavior(replicated_front* self, message_list<Commands...>, message_list<Queries...>) {
  caf::message_handler combined;
  std::size_t kind = 0;
  ((combined = combined.or_else(command_handlers<T, Commands>(self, kind++))), ...);
  kind = 0;
  ((combined = combined.or_else(query_handler<T, Queries>(self, kind++))), ...);
  return combined;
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
