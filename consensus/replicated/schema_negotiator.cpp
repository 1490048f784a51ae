// SPDX-License-Identifier: BSD-3-Clause
#include "schema_negotiator.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/messages.hpp"
#include "log/random_not_zero.hpp"
#include "replicated_envelope.hpp"

namespace bulwark::consensus {

using namespace std::chrono_literals;

namespace {

constexpr duration look_for_leader = 20ms;
constexpr duration first_pause = 300ms;
constexpr duration last_pause = 60s;
constexpr duration answer_time = 500ms;  ///< for nodes that are no members yet
constexpr duration answer_delay = 5ms;
constexpr duration question_age_max = 60s;  ///< clocks may differ by less
/// A library_state waits this long for its first agreement, counted from when there is a leader.
constexpr duration baseline_delay = 2s;
/// The answer of a program whose schema conflicts. It is compatible with nothing, so it is never handed the
/// state.
constexpr const char* conflicting_forms = "(()()x)";
constexpr std::size_t part_bytes = 1u << 20;

}  // namespace

schema_negotiator::schema_negotiator(replicated_front& self, const state_forms& own)
    : self_{self}, board_{self.board_}, own_{own}, token_{random_not_zero()}, pause_{first_pause} {
  board_->join(token_, [whom = self_.address()](schema_table::news what) {
    if (const auto front = caf::actor_cast<caf::actor>(whom))
      caf::anon_send(front, forms_news{std::move(what)});
  });
  warn(board_->now());
  look_later(look_for_leader);
}

schema_negotiator::~schema_negotiator() {
  board_->leave(token_);
  warn({own_, true});
}

bool schema_negotiator::is_content(const schema_table::standing& now) const {
  return now.understands && now.agreed && now.agreed.text() == own_.text() &&
         (self_.baseline_ || !now.agreed.schema().empty());
}

void schema_negotiator::look_later(duration delay) {
  if (std::exchange(looks_, true)) return;
  // Members that were started together need not all ask.
  const auto jitter = delay * static_cast<int>(token_ / 2 % 100) / 100;
  self_.delayed_send(&self_, delay + jitter, forms_turn{});
}

void schema_negotiator::take(forms_turn turn) {
  if (turn.what == forms_turn::kind::answer) return answer();
  if (turn.what == forms_turn::kind::conclude) {
    if (turn.question != question_) return;
    is_due_ = true;
    return conclude();
  }
  looks_ = false;
  const auto now = board_->now();
  warn(now);
  if (is_content(now))
    pause_ = first_pause;
  else
    ask();
}

void schema_negotiator::ask() {
  self_.request(self_.replica_, 5s, get_replica_status{})
      .then(
          [this](const replica_report& is) {
            if (is.leader == 0 && self_.baseline_) self_.agreed_until_ = self_.clock().now() + baseline_delay;
            if (is.leader == 0) return look_later(look_for_leader);
            // If another one asks at the moment, everybody hears what follows from the answers.
            if (self_.clock().now() - heard_question_ < 2 * answer_time) return look_later(answer_time);
            look_later(answer_time + pause_);
            pause_ = std::min(2 * pause_, last_pause);
            ask(is);
          },
          [this](const caf::error&) { look_later(first_pause); });
}

void schema_negotiator::ask(const replica_report& group) {
  question_ = random_not_zero();
  members_ = group.voters;
  members_.insert(members_.end(), group.learners.begin(), group.learners.end());
  is_due_ = false;
  answers_.clear();
  offered_schemas_.clear();
  say(forms_question{question_});
  self_.delayed_send(&self_, answer_time, forms_turn{forms_turn::kind::conclude, question_});
}

/// Members may take until the next question: nobody knows how slow the log is.
void schema_negotiator::conclude() {
  const auto has_answered = [this](std::uint32_t node) {
    return std::ranges::find(answers_, node, &forms_answer::node) != answers_.end();
  };
  if (!std::ranges::all_of(members_, has_answered)) return;
  question_ = 0;
  const auto agreed = board_->now().agreed;
  if (auto next = consensus::conclude(answers_, agreed, members_.size())) {
    next->number = random_not_zero();
    say(*next);
    propose_schema(next->forms);
  } else if (agreed && agreed.schema().empty()) {
    propose_schema(agreed.text());
  }
}

void schema_negotiator::propose_schema(const std::string& forms) {
  const auto has_offered = [this](const forms_answer& answer) {
    return offered_schemas_.contains(answer.node);
  };
  if (!std::ranges::all_of(answers_, has_offered)) return;
  const auto chosen =
      std::ranges::find_if(answers_, [&](const forms_answer& answer) { return answer.forms == forms; });
  if (chosen != answers_.end()) say(schema_agreement{offered_schemas_.at(chosen->node)});
}

void schema_negotiator::hear(const forms_question& question, std::uint64_t said_ms) {
  const auto now_ms = command_time();
  const std::chrono::milliseconds ago{now_ms > said_ms ? now_ms - said_ms : said_ms - now_ms};
  if (ago > question_age_max) return;
  if (question.token != question_ && ago < answer_time) heard_question_ = self_.clock().now();
  // A log that is read again brings many at once, of which only the last may still matter.
  if (std::exchange(to_be_answered_, question.token) == 0)
    self_.delayed_send(&self_, answer_delay, forms_turn{forms_turn::kind::answer});
}

/// A node that is restarted answers once more, as it reads its log, and perhaps with another program.
void schema_negotiator::hear(const forms_answer& answer) {
  if (answer.to != question_) return;
  std::erase_if(answers_, [&](const forms_answer& before) { return before.node == answer.node; });
  answers_.push_back(answer);
  // The first agreement is waited for. A later one may take the time to hear of nodes that are no members
  // yet.
  if (is_due_ || !board_->now().agreed) conclude();
}

void schema_negotiator::answer() {
  self_.request(self_.replica_, 5s, get_replica_status{})
      .then(
          [this, question = std::exchange(to_be_answered_, 0)](const replica_report& is) {
            if (is.node == 0) return;
            const auto now = board_->now();
            if (!self_.baseline_) say(schema_offer{question, is.node, own_.schema()});
            say(forms_answer{question, token_, now.understands,
                             now.conflict.empty() ? own_.text() : conflicting_forms, is.node});
          },
          [](const caf::error&) {});  // it is asked again
}

void schema_negotiator::take(schema_table::news what) {
  if (what.state) {
    giving_ = what.agreement;
    return give(what.agreement, std::move(what.state), 0);
  }
  if (!what.word) {
    if (is_due_) question_ = 0;  // its answers tell how things were before
    const auto now = board_->now();
    warn(now);
    if (!is_content(now)) look_later(pause_);
    return;
  }
  if (const auto* question = std::get_if<forms_question>(&*what.word)) return hear(*question, what.said_ms);
  if (const auto* answer = std::get_if<forms_answer>(&*what.word)) hear(*answer);
  if (const auto* offer = std::get_if<schema_offer>(&*what.word); offer && offer->question == question_)
    offered_schemas_[offer->node] = offer->schema;
}

/// Part by part, each once the one before is in the log.
void schema_negotiator::give(std::uint64_t agreement, std::shared_ptr<const std::string> state,
                             std::size_t offset) {
  if (agreement != giving_ || offset >= state->size()) return;
  state_part part{agreement, offset, state->size(), state->substr(offset, part_bytes)};
  const auto next = offset + part.bytes.size();
  say(std::move(part), [this, agreement, state = std::move(state), next](bool done) {
    if (done) give(agreement, state, next);  // or else whoever lacks it asks again
  });
}

void schema_negotiator::say(const forms_word& word, const std::function<void(bool)>& then) {
  submit what{static_cast<std::uint8_t>(request_kind::write), make_command(word, command_time()), 0};
  if (!self_.state_.empty()) what.payload = addressed_to(self_.state_, what.payload);
  self_.request(self_.replica_, caf::infinite, std::move(what))
      .then(
          [then](const submit_result& result) {
            if (then) then(outcome{result.outcome} == outcome::done);
          },
          [](const caf::error&) {});
}

void schema_negotiator::warn(const schema_table::standing& now) const {
  const auto which =
      self_.state_.empty() ? "the replicated state" : "the replicated state \"" + self_.state_ + '"';
  const auto about = [&](const char* what) {
    return self_.state_.empty() ? what : what + ('/' + self_.state_);
  };
  const auto tell = [&](const char* what, bool holds, warning_level level, const std::string& text) {
    const auto bars = level == warning_level::problem ? warning_bar::leading : warning_bar::nothing;
    if (holds)
      process_warnings().warn({about(what), level, text, bars});
    else
      process_warnings().clear(about(what));
  };
  auto conflict = now.conflict;
  if (conflict.empty() && now.agreed) conflict = own_.conflict_with(now.agreed);
  const bool is_behind = now.agreed && (!own_.covers(now.agreed) || !conflict.empty());
  const bool is_older = is_behind && now.agreed.covers(own_) && conflict.empty();
  if (!conflict.empty()) conflict = " (" + conflict + ')';
  tell(
      "older-program", is_older, warning_level::problem,
      which +
          " has fields that this program does not know, as it is older than that of most nodes: this node "
          "only "
          "votes. Start it with the newer program, or go back on most nodes: then these fields are given up");
  tell("other-program", is_behind && !is_older, warning_level::problem,
       "this program has other fields than " + which +
           ", not only more or fewer at the end: this node only votes. Start it with a program that keeps to "
           "them" +
           conflict);
  tell("unreadable-state", !is_behind && !now.understands, warning_level::problem,
       "this program does not understand " + which +
           ": this node only votes, until another one hands over a state that it can read, or it is started "
           "with the "
           "program that wrote it");
  tell("newer-program", !is_behind && now.understands && now.agreed && now.agreed.text() != own_.text(),
       warning_level::note,
       "new fields of " + which + " are not in use yet, as some nodes run an older program");
}

}  // namespace bulwark::consensus
