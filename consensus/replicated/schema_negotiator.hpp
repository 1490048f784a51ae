// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/consensus/messages.hpp"
#include "bulwark/consensus/replicated_front.hpp"

namespace bulwark::consensus {

/// Carries a notification from the state machine to the proxy actor.
struct schema_notification {
  schema_table::news notification;
};
/// A timer message that the proxy actor sends to itself.
struct negotiation_timer {
  enum class kind { check, conclude, answer } action = kind::check;
  std::uint64_t question = 0;  ///< For `conclude`, this is the question whose answers are evaluated.
};

/// Negotiates the fields of a replicated state with the other members of the group. It answers questions
/// about the layouts that this program supports, and asks its own while the agreement differs from them. It
/// reports any mismatch as a node warning.
///
/// Owner:  One replicated_front owns it and makes all calls.
/// Bounds: One question is open at a time. Questions back off exponentially and stop once all members agree.
class schema_negotiator {
 public:
  schema_negotiator(replicated_front& self, const state_forms& own);
  ~schema_negotiator();
  schema_negotiator(const schema_negotiator&) = delete;
  schema_negotiator& operator=(const schema_negotiator&) = delete;

  void handle(schema_table::news notification);
  void handle(negotiation_timer timer);

 private:
  /// Returns the layouts that this member may agree to.
  [[nodiscard]] const state_forms& offered(const schema_table::standing& status) const;
  [[nodiscard]] bool is_settled(const schema_table::standing& status) const;
  void schedule_check(duration delay);
  void ask();
  void ask(const replica_report& group);
  void conclude();
  void propose_schema(const std::string& forms);
  void receive(const forms_question& question, std::uint64_t sent_ms);
  void receive(const forms_answer& answer);
  void send_answer();
  void send_state(std::uint64_t agreement, std::shared_ptr<const std::string> state, std::size_t offset);
  void update_warnings(const schema_table::standing& status) const;
  /// Submits a message to the log. If the replica responds, `callback` learns whether it was committed.
  void append_to_log(const forms_word& word, const std::function<void(bool done)>& callback = {});

  replicated_front& self_;
  const std::shared_ptr<schema_table> schemas_;
  const state_forms own_;
  const state_forms earlier_;  ///< These apply until the upgrade is finalized. They may be empty.
  const std::uint64_t token_;
  /// This is the token of this member's open question, or zero.
  std::uint64_t question_ = 0;
  /// These were the members when the question was asked.
  std::vector<std::uint32_t> members_;
  /// Only the latest answer of each node is kept.
  std::vector<forms_answer> answers_;
  std::map<std::uint32_t, std::string> offered_schemas_;  ///< The key is the node number.
  /// After the answer window, only members are awaited; nodes that are still joining are not.
  bool is_answer_window_over_ = false;
  /// Another member last asked a question at this time.
  instant peer_question_at_{};
  /// This is the token of the latest unanswered question, or zero.
  std::uint64_t unanswered_question_ = 0;
  duration backoff_{};
  bool is_check_scheduled_ = false;
  std::uint64_t transfer_agreement_ = 0;  ///< The state of this agreement is being sent to other members.
};

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::schema_notification)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::negotiation_timer)
