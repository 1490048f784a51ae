// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string>
#include <string_view>
#include <variant>
#include <vector>

#include "bulwark/actors/core/object_form.hpp"

/// How the members of a group agree on which fields the messages and the state of a replicated<T> have, while
/// they run different versions of the program. docs/versions.md says what that means for users,
/// docs/protocol.md how it is written.
namespace bulwark::consensus {

/// How a program lays out a replicated state: `((command reply ...)(query reply ...)state)`. Immutable; cheap
/// to copy.
class state_forms {
 public:
  struct exchange {
    const form_part* message = nullptr;  ///< null: there is no such message yet
    const form_part* reply = nullptr;
  };

  state_forms() = default;  ///< none: nothing is agreed on
  /// None if that is no such text.
  explicit state_forms(std::string_view text);
  /// Each list has the schema of a message, then that of its reply, and so on.
  state_forms(const std::vector<form_ptr>& commands, const std::vector<form_ptr>& queries,
              const form_ptr& state);

  explicit operator bool() const { return form_ != nullptr; }
  [[nodiscard]] exchange command(std::size_t kind) const { return exchange_in(0, kind); }
  [[nodiscard]] exchange query(std::size_t kind) const { return exchange_in(1, kind); }
  [[nodiscard]] const form_part& state() const { return *form_->root().parts[2]; }
  [[nodiscard]] const std::string& text() const { return form_->text(); }
  /// Returns the text with names and types of fields, or an empty string if those are not known.
  [[nodiscard]] const std::string& schema() const { return form_->schema(); }
  /// See bulwark::find_incompatibility().
  [[nodiscard]] std::string conflict_with(const state_forms& other) const;

  /// Whoever lays things out so reads and writes what `older` does. Both must be some.
  [[nodiscard]] bool covers(const state_forms& older) const {
    return text() == older.text() || bulwark::covers(form_->root(), older.form_->root());
  }

 private:
  [[nodiscard]] exchange exchange_in(std::size_t list, std::size_t kind) const;

  form_ptr form_;
};

// -- what members say through the log ----------------------------------------------------------------------

/// Asks what everybody's program knows.
struct forms_question {
  std::uint64_t token = 0;  ///< drawn by who asks
};
struct forms_answer {
  std::uint64_t to = 0;     ///< the token of the question
  std::uint64_t from = 0;   ///< drawn by who answers, in each life
  bool understands = true;  ///< has the state
  std::string forms;
  std::uint32_t node = 0;  ///< that answers
};
/// From here on, this is how it is done.
struct forms_agreement {
  std::uint64_t number = 0;  ///< drawn
  std::uint64_t giver = 0;   ///< who hands the state over to those that lack it; 0: none does
  std::string forms;
};
/// Of the state as it was at an agreement, for those that could not read it before.
struct state_part {
  std::uint64_t agreement = 0;
  std::uint64_t offset = 0;
  std::uint64_t total = 0;
  std::string bytes;
};
/// Precedes the forms_answer of a release that can record schemas. Earlier releases ignore this and the next.
struct schema_offer {
  std::uint64_t question = 0;
  std::uint32_t node = 0;
  std::string schema;
};
/// Adds the names and types of fields to the agreement, once every member has made an offer.
struct schema_agreement {
  std::string schema;
};
using forms_word =
    std::variant<forms_question, forms_answer, forms_agreement, state_part, schema_offer, schema_agreement>;

[[nodiscard]] std::string encode(const forms_word& word);
[[nodiscard]] std::optional<forms_word> decode_forms_word(std::string_view bytes);

/// What follows from the answers to one question; none if nothing changes.
///
/// New fields are used once every member knows them. They are given up when most members know only fewer: a
/// single old program among new ones cannot read the state, and takes nothing from the others. `agreed`: none
/// at first. `members`: of the group, voters and learners.
[[nodiscard]] std::optional<forms_agreement> conclude(const std::vector<forms_answer>& answers,
                                                      const state_forms& agreed, std::size_t members);

// -- within a process --------------------------------------------------------------------------------------

/// Between the machine of a replicated state and the actor in front of it. Thread-safe.
class schema_table {
 public:
  struct standing {
    state_forms agreed;
    bool understands = true;  ///< the machine has the state
    std::string conflict{};   ///< Says why this program is incompatible with the recorded schema, if it is.
  };
  /// Something happened: the standing may be another one, a word came through the log, or a state is to be
  /// handed over.
  struct news {
    std::optional<forms_word> word{};
    std::uint64_t said_ms =
        0;  ///< since 1970, by the clock of who said it: a log that is read again says it again
    std::uint64_t agreement = 0;
    std::shared_ptr<const std::string> state{};
  };
  using listener = std::function<void(news)>;  ///< called in any thread; must be quick

  // By the machine:
  void show(standing now);
  void pass_on(forms_word word, std::uint64_t said_ms);
  [[nodiscard]] bool is_here(std::uint64_t front) const;
  void hand_over(std::uint64_t agreement, std::string state);

  // By the actor, under the token that it answers questions with:
  void join(std::uint64_t front, listener tell);
  void leave(std::uint64_t front);
  [[nodiscard]] standing now() const;

 private:
  void tell_all(const news& what);

  mutable std::mutex mutex_;
  standing standing_;
  std::map<std::uint64_t, listener> fronts_;
};
using forms_board = schema_table;  ///< Release 0.2.0 used this name.

}  // namespace bulwark::consensus
