// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <chrono>
#include <concepts>
#include <cstddef>
#include <cstdint>
#include <exception>
#include <memory>
#include <new>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <type_traits>
#include <unordered_map>
#include <utility>
#include <vector>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/object_bytes.hpp"
#include "bulwark/consensus/core/session_table.hpp"
#include "bulwark/consensus/core/state_machine.hpp"
#include "bulwark/consensus/replicated_forms.hpp"
#include "bulwark/consensus/replicated_payloads.hpp"

namespace bulwark::consensus {

/// Message types, numbered by their places: what stands in a log is never renumbered. Append new ones, and
/// leave those that are not used any more where they are.
template <class... Messages>
struct message_list {};

/// What a command may know of the world: the same at every replica.
struct apply_context {
  std::chrono::milliseconds log_time{};  ///< since 1970, by the clocks of who submitted; never goes back
  std::uint64_t seed = 0;                ///< drawn by who submitted, for whatever is to be random
};

/// How old something may be, or is at most. Before a query it lets the member that is asked answer by itself,
/// without asking another one, if its state lacks nothing that anybody was told longer ago; else the leader
/// is asked, as for other queries. Behind the reply it says how old that is, also if it came from the leader:
/// then it counts from the question. At most age_limit_max; none at all, and the leader is always asked.
struct at_most {
  std::chrono::milliseconds age{};
};

/// A state that can be replicated: a plain class with the types of what changes it and of what is asked of
/// it, and a function for each.
///
///     struct counter {
///       using commands = message_list<add>;                  // std::int64_t apply(const add&);
///       using queries = message_list<get_total>;             // std::int64_t answer(const get_total&) const;
///     };
///
/// apply() may take an apply_context as well. It must be deterministic: no clocks, no random devices, no
/// addresses, no order of an unordered container, nothing that another replica could see differently. If it
/// throws, whoever asked gets `refused` with the text of the exception, at every replica alike; what it has
/// changed by then stays changed. The messages are CAF messages with type ids (from
/// caf::first_custom_type_id + 1000 on all are the user's); state and replies can be inspected by CAF as
/// well. The state is saved by that, so that equal states must be inspected to equal bytes.
template <class T>
concept replicable = std::default_initializable<T> && requires {
  typename T::commands;
  typename T::queries;
};

namespace detail {

template <class T, class Command>
auto apply_to(T& state, const Command& what, const apply_context& around) {
  if constexpr (requires { state.apply(what, around); })
    return state.apply(what, around);
  else
    return state.apply(what);
}

/// A function of its own, so that a T without queries need not have an answer().
template <class T, class Query>
auto answer_of(const T& state, const Query& what) {
  return state.answer(what);
}

template <class T, class Command>
using reply_of_command =
    decltype(apply_to(std::declval<T&>(), std::declval<const Command&>(), apply_context{}));
template <class T, class Query>
using reply_of_query = decltype(std::declval<const T&>().answer(std::declval<const Query&>()));

/// `as`: null for the form of this program.
template <class X>
void append_inspected(std::string& out, const X& what, const form_part* as = nullptr) {
  static_assert(!caf::allowed_unsafe_message_type<X>::value,
                "CAF cannot serialize a type with CAF_ALLOW_UNSAFE_MESSAGE_TYPE: give it a type id");
  std::string whole;  // `out` gets nothing of one that throws half-way
  if (!write_as(whole, what, as)) throw std::length_error{"a message or state that cannot be serialized"};
  out += whole;
}

/// False if the bytes are not exactly one X.
template <class X>
bool read_inspected(std::string_view in, X& what) {
  return read_as(in, what, nullptr) == reading::whole;
}

/// `as`: null if nobody wrote down which form it has.
template <class X>
reading read_inspected_as(std::string_view in, X& what, const form_part* as) {
  if (as) return read_as(in, what, as);
  return read_unmarked(in, what) ? reading::whole : reading::failed;
}

template <class T, class... Commands>
std::vector<form_ptr> command_forms(message_list<Commands...>) {
  std::vector<form_ptr> forms;
  (forms.insert(forms.end(),
                {form_of<Commands>(), form_of<std::remove_cvref_t<reply_of_command<T, Commands>>>()}),
   ...);
  return forms;
}
template <class T, class... Queries>
std::vector<form_ptr> query_forms(message_list<Queries...>) {
  std::vector<form_ptr> forms;
  (forms.insert(forms.end(),
                {form_of<Queries>(), form_of<std::remove_cvref_t<reply_of_query<T, Queries>>>()}),
   ...);
  return forms;
}

/// How this program lays out all of a T.
template <class T>
const state_forms& forms_of() {
  static const state_forms forms{command_forms<T>(typename T::commands{}),
                                 query_forms<T>(typename T::queries{}), form_of<T>()};
  return forms;
}

/// One of the library's own states, such as jobs. It differs from an application's in three ways:
/// - `baseline_forms` are those of its first release, and apply until the members have agreed on others.
/// - New fields of its messages are dropped until all members know them. Only they may set new fields of the
/// state.
/// - It is saved and restored piece by piece, by `begin_save(schema)` and `begin_restore(schema)`.
template <class T>
concept library_state = requires {
  T::baseline_forms;
};

/// Returns none for the state of an application.
template <class T>
state_forms baseline_of() {
  if constexpr (library_state<T>) return state_forms{T::baseline_forms};
  return {};
}

}  // namespace detail

/// What is replicated of a `replicated<T>`, apart from the T: envelopes, log time, sessions, snapshots, and
/// what the members agree on as the fields of messages and state, see replicated_forms.hpp.
///
/// A command or state that this program does not understand comes from a newer one. Then this replica goes on
/// voting, but says `not_understood` instead of answering, and saves no snapshot: a state that skipped a
/// command would be a lie. Restarted with a program that understands, it begins where it was right. It also
/// goes on once another member has handed over a state that it can read.
class replicated_machine_base : public state_machine {
 public:
  /// `board`: shared with the actor in front; null if there is none that speaks of forms.
  explicit replicated_machine_base(std::shared_ptr<schema_table> board = {}, state_forms baseline = {})
      : schemas_{std::move(board)}, baseline_{std::move(baseline)} {}

  bytes apply(const bytes& command) final;
  [[nodiscard]] bytes query(const bytes& question) const final;
  [[nodiscard]] std::optional<bytes> save() const final;
  [[nodiscard]] bool restore(std::string_view saved) final;
  [[nodiscard]] std::unique_ptr<state_cursor> begin_save() override;
  /// Takes a state that this program cannot read as well, and then does not understand.
  [[nodiscard]] std::unique_ptr<state_restorer> begin_restore() final;
  /// False: the state is not the one that the log says.
  [[nodiscard]] bool understands() const final { return understands_; }

 protected:
  enum class outcome_of_run { done, not_understood };

  /// Forms are null where nothing is written down of them: then they are those of this program, or shorter.
  struct laid_out {
    const form_part* message = nullptr;
    const form_part* reply = nullptr;
  };
  virtual outcome_of_run run(std::size_t kind, std::string_view body, laid_out as,
                             const apply_context& around, std::string& reply) = 0;
  virtual outcome_of_run ask(std::size_t kind, std::string_view body, laid_out as,
                             std::string& reply) const = 0;
  virtual void save_state(std::string& out, const form_part* as) const = 0;
  virtual bool restore_state(std::string_view saved, const form_part* as) = 0;
  /// Gives every field that `as` lacks the value of a new one.
  virtual void forget_beyond(const form_part& as) = 0;
  [[nodiscard]] virtual const state_forms& own_forms() const = 0;
  /// These two are only called for a library_state.
  virtual std::unique_ptr<state_cursor> begin_save_state(const form_part&) { return nullptr; }
  virtual std::unique_ptr<state_restorer> begin_restore_state(const form_part&) { return nullptr; }

 private:
  class lenient_restorer;
  struct saved_parts;

  [[nodiscard]] static std::optional<saved_parts> read_saved(std::string_view saved);
  [[nodiscard]] std::optional<bytes> save_header() const;
  /// Returns null if the state has the form of this program, or a shorter one.
  [[nodiscard]] const form_part* state_form_under(const state_forms& agreed) const;
  [[nodiscard]] bool can_read(const saved_parts& parts) const;
  void finish_restore(const saved_parts& parts, session_table sessions);

  bytes run_guarded(std::size_t kind, std::string_view body, laid_out as, const apply_context& around);
  bytes apply_in_session(const session_key& session, std::size_t kind, std::string_view body, laid_out as,
                         const apply_context& around);
  void move_log_time(std::uint64_t now_ms);
  bytes give_up(std::string_view strange);
  /// None if the command is written in a way that is not agreed on (any more).
  std::optional<laid_out> find_form(std::size_t kind, std::optional<std::string_view> form);

  // What members say of their programs.
  void apply_negotiation(const forms_word& word, std::uint64_t sent_ms);
  void adopt(const forms_agreement& agreement);
  void adopt(const schema_agreement& agreement);
  void check_initial_values();
  void change_fields(const state_forms& before);
  void receive_chunk(const state_part& chunk);
  bytes buffer_command(const bytes& command);
  void mark_unreadable(std::string_view saved);
  void publish_status() const;

  const std::shared_ptr<schema_table> schemas_;
  const state_forms baseline_;
  std::string conflict_;  ///< With the last schema that was recorded.
  /// If set, the fields that these forms lack began with the defaults of this program, which no schema has
  /// confirmed yet.
  std::optional<state_forms> unconfirmed_since_ = state_forms{};
  bool is_untouched_ = true;  ///< It was neither restored, nor has it applied a command.
  bool understands_ = true;
  std::uint64_t log_time_ms_ = 0;
  session_table sessions_;
  state_forms agreed_;
  std::unordered_map<std::size_t, form_ptr>
      read_last_;  ///< the form of the last command of a kind, if it was older

  /// While a state is handed over, which was right at this agreement.
  struct handover {
    std::uint64_t agreement = 0;  ///< 0: none
    std::string state;
    std::vector<bytes> backlog;  ///< commands since
    std::size_t backlog_bytes = 0;
  };
  handover handover_;
};

template <replicable T>
class replicated_machine final : public replicated_machine_base {
 public:
  replicated_machine() : replicated_machine{nullptr} {}
  explicit replicated_machine(std::shared_ptr<schema_table> board)
      : replicated_machine_base{std::move(board), detail::baseline_of<T>()} {}

  /// For tests: the state as it is.
  [[nodiscard]] const T& state() const { return state_; }
  /// Lets a tool edit a saved state. It must not be used on the machine of a replica.
  [[nodiscard]] T& state_to_edit() { return state_; }

 private:
  static_assert(
      has_form<T>,
      "CAF cannot inspect the state: declare it with BULWARK_OBJECT or BULWARK_FIELDS, in its own namespace");

  outcome_of_run run(std::size_t kind, std::string_view body, laid_out as, const apply_context& around,
                     std::string& reply) override {
    return dispatch(typename T::commands{}, kind, body, as.message, [&](const auto& what) {
      detail::append_inspected(reply, detail::apply_to(state_, what, around), as.reply);
    });
  }

  outcome_of_run ask(std::size_t kind, std::string_view body, laid_out as,
                     std::string& reply) const override {
    return dispatch(typename T::queries{}, kind, body, as.message, [&](const auto& what) {
      detail::append_inspected(reply, detail::answer_of(state_, what), as.reply);
    });
  }

  void save_state(std::string& out, const form_part* as) const override {
    detail::append_inspected(out, state_, as);
  }

  bool restore_state(std::string_view saved, const form_part* as) override {
    T restored{};
    if (detail::read_inspected_as(saved, restored, as) != reading::whole) return false;
    state_ = std::move(restored);
    return true;
  }

  std::unique_ptr<state_cursor> begin_save_state([[maybe_unused]] const form_part& schema) override {
    if constexpr (detail::library_state<T>) return state_.begin_save(schema);
    return nullptr;
  }

  std::unique_ptr<state_restorer> begin_restore_state([[maybe_unused]] const form_part& schema) override {
    if constexpr (detail::library_state<T>) {
      state_ = T{};
      return state_.begin_restore(schema);
    }
    return nullptr;
  }

  void forget_beyond(const form_part& as) override {
    std::string kept;
    detail::append_inspected(kept, state_, &as);
    const bool is_read = restore_state(kept, &as);
    BULWARK_INVARIANT(is_read);
  }

  [[nodiscard]] const state_forms& own_forms() const override { return detail::forms_of<T>(); }

  template <class... Messages, class Use>
  static outcome_of_run dispatch(message_list<Messages...>, std::size_t kind, std::string_view body,
                                 const form_part* as, const Use& use) {
    std::size_t number = 0;
    auto result = outcome_of_run::not_understood;
    [[maybe_unused]] const auto try_one = [&]<class Message>(const Message*) {
      if (number++ != kind) return;
      Message what{};
      if (detail::read_inspected_as(body, what, as) != reading::whole) return;
      result = outcome_of_run::done;
      use(what);
    };
    (try_one(static_cast<const Messages*>(nullptr)), ...);
    return result;
  }

  T state_{};
};

}  // namespace bulwark::consensus
