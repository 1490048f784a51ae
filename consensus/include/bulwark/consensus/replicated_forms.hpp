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

/// Schema negotiation lets the members of a group agree on the fields of a replicated<T> and its messages
/// while they run different versions of the program. A "form" is a layout: a schema without field and type
/// names. docs/versions.md has the rules for users, and docs/protocol.md the encoding.
namespace bulwark::consensus {

/// The layouts of a replicated state and its messages: `((command reply ...)(query reply ...)state)`. The
/// object is immutable and cheap to copy.
class state_forms {
 public:
  struct exchange {
    const form_part* message = nullptr;  ///< This is null if the layouts have no such message.
    const form_part* reply = nullptr;
  };

  state_forms() = default;  ///< Creates an empty object, which stands for "no agreement".
  /// Parses `text`. The object is empty if the text is malformed.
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

  /// Returns whether a program with these layouts can read and write everything that `older` describes.
  /// Neither object may be empty.
  [[nodiscard]] bool covers(const state_forms& older) const {
    return text() == older.text() || bulwark::covers(form_->root(), older.form_->root());
  }

 private:
  [[nodiscard]] exchange exchange_in(std::size_t list, std::size_t kind) const;

  form_ptr form_;
};

// -- negotiation messages, which are sent through the log --------------------------------------------------

/// Asks every member which layouts its program supports.
struct forms_question {
  std::uint64_t token = 0;  ///< The sender chooses this ID at random.
};
/// A member's response to a forms_question.
struct forms_answer {
  std::uint64_t to = 0;     ///< This is the token of the question.
  std::uint64_t from = 0;   ///< Each incarnation of the sender chooses this ID at random.
  bool understands = true;  ///< This is true if the sender has a usable copy of the state.
  std::string forms;
  std::uint32_t node = 0;  ///< This is the sender's node number.
};
/// Sets the layouts that apply from this position in the log on.
struct forms_agreement {
  std::uint64_t number = 0;  ///< The sender chooses this ID at random.
  /// The member with this `forms_answer::from` sends the state to members that lack it. Zero means that no
  /// transfer takes place.
  std::uint64_t giver = 0;
  std::string forms;
};
/// A chunk of the state as of an agreement. It is sent to members that could not read the state before.
struct state_part {
  std::uint64_t agreement = 0;
  std::uint64_t offset = 0;
  std::uint64_t total = 0;
  std::string bytes;
};
/// Precedes the forms_answer of a release that can record schemas. Earlier releases ignore schema_offer and
/// schema_agreement.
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

/// Returns the agreement that results from the answers to one question, or nullopt if nothing changes.
///
/// New fields are enabled once every member supports them. They are dropped only when most members lack them,
/// so a single old program among new ones cannot read the state, but destroys no data.
///
/// `agreed` is the current agreement, which is empty at first. `members` counts voters and learners.
[[nodiscard]] std::optional<forms_agreement> conclude(const std::vector<forms_answer>& answers,
                                                      const state_forms& agreed, std::size_t members);

// -- within a process --------------------------------------------------------------------------------------

/// Passes the schema status and negotiation messages from a replicated state machine to its proxy actor
/// (replicated_front). It is thread-safe.
class schema_table {
 public:
  struct standing {
    state_forms agreed;
    bool understands = true;  ///< This is true if the state machine has a usable state.
    std::string conflict{};   ///< Says why this program is incompatible with the recorded schema, if it is.
  };
  /// Notifies a listener that a negotiation message was applied (`word` is set), that a state must be
  /// transferred (`state` is set), or otherwise that the status may have changed.
  struct news {
    std::optional<forms_word> word{};
    /// The sender's Unix time identifies old messages, which are delivered again when the log is replayed.
    std::uint64_t said_ms = 0;
    std::uint64_t agreement = 0;
    std::shared_ptr<const std::string> state{};
  };
  /// A listener may be called from any thread and must return quickly.
  using listener = std::function<void(news)>;

  // The state machine calls these functions.
  void show(standing status);
  void pass_on(forms_word word, std::uint64_t sent_ms);
  [[nodiscard]] bool is_here(std::uint64_t front) const;
  void hand_over(std::uint64_t agreement, std::string state);

  // The proxy calls these functions. `front` is the ID that it sends as `forms_answer::from`.
  void join(std::uint64_t front, listener callback);
  void leave(std::uint64_t front);
  [[nodiscard]] standing now() const;

 private:
  void notify_listeners(const news& notification);

  mutable std::mutex mutex_;
  standing standing_;
  std::map<std::uint64_t, listener> listeners_;
};
using forms_board = schema_table;  ///< Release 0.2.0 used this name.

/// Returns `declared` in a real process. The nodes of a test cluster share one application, so each gets its
/// own table.
[[nodiscard]] std::shared_ptr<schema_table> table_of_process(const std::shared_ptr<schema_table>& declared);

}  // namespace bulwark::consensus
