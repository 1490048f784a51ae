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

/// To the actor itself: what the machine has to say.
struct forms_news {
  schema_table::news what;
};
/// To the actor itself: time for something.
struct forms_turn {
  enum class kind { look, conclude, answer } what = kind::look;
  std::uint64_t question = 0;  ///< conclude: from its answers
};

/// Sees to it that the members of a group agree on the fields of a replicated state: answers when somebody
/// asks what its program knows, and asks as long as the agreement is another one than that. Says in the
/// node's warnings what keeps it.
///
/// Owner:  one replicated_front, in whose turns all of it happens
/// Bounds: one question at a time, after ever longer pauses; none once all know the same
class schema_negotiator {
 public:
  schema_negotiator(replicated_front& self, const state_forms& own);
  ~schema_negotiator();
  schema_negotiator(const schema_negotiator&) = delete;
  schema_negotiator& operator=(const schema_negotiator&) = delete;

  void take(schema_table::news what);
  void take(forms_turn turn);

 private:
  [[nodiscard]] bool is_content(const schema_table::standing& now) const;
  void look_later(duration delay);
  void ask();
  void ask(const replica_report& group);
  void conclude();
  void propose_schema(const std::string& forms);
  void hear(const forms_question& question, std::uint64_t said_ms);
  void hear(const forms_answer& answer);
  void answer();
  void give(std::uint64_t agreement, std::shared_ptr<const std::string> state, std::size_t offset);
  void warn(const schema_table::standing& now) const;
  /// `then` hears whether it is in the log.
  void say(const forms_word& word, const std::function<void(bool done)>& then = {});

  replicated_front& self_;
  const std::shared_ptr<schema_table> board_;
  const state_forms own_;
  const std::uint64_t token_;
  std::uint64_t question_ = 0;                            ///< that was asked last, by this one
  std::vector<std::uint32_t> members_;                    ///< when it was asked
  std::vector<forms_answer> answers_;                     ///< the latest of each node
  std::map<std::uint32_t, std::string> offered_schemas_;  ///< by node
  bool is_due_ = false;                                   ///< only members are still waited for
  instant heard_question_{};                              ///< of another one
  std::uint64_t to_be_answered_ = 0;                      ///< the last question; 0: none
  duration pause_{};
  bool looks_ = false;        ///< a forms_turn is on its way
  std::uint64_t giving_ = 0;  ///< agreement whose state is being handed over
};

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::forms_news)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::forms_turn)
