// SPDX-License-Identifier: BSD-3-Clause
#include "schema_negotiator.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/core/named_machines.hpp"
#include "bulwark/consensus/messages.hpp"
#include "log/random_not_zero.hpp"
#include "replicated_envelope.hpp"

namespace bulwark::consensus {

using namespace std::chrono_literals;

namespace {

constexpr duration leader_poll_interval = 20ms;
constexpr duration finalization_poll_interval = 500ms;
constexpr duration question_backoff_min = 300ms;
constexpr duration question_backoff_max = 60s;
constexpr duration answer_window = 500ms;  ///< Nodes that are not members yet have this long to answer.
constexpr duration answer_delay = 5ms;
constexpr duration question_age_max = 60s;  ///< Clock skew must be smaller than this.
/// A library_state waits this long for its first agreement, counted from when there is a leader.
constexpr duration baseline_delay = 2s;
/// The answer of a program whose schema conflicts. It is compatible with nothing, so it is never handed the
/// state.
constexpr const char* conflicting_forms = "(()()x)";
constexpr std::size_t state_chunk_bytes = 1u << 20;

}  // namespace

schema_negotiator::schema_negotiator(replicated_front& self, const state_forms& own)
    : self_{self},
      schemas_{self.schemas_},
      own_{own},
      earlier_{earlier_layouts_of(own)},
      token_{random_not_zero()},
      backoff_{question_backoff_min} {
  schemas_->join(token_, [proxy_address = self_.address()](schema_table::news notification) {
    if (const auto proxy = caf::actor_cast<caf::actor>(proxy_address))
      caf::anon_send(proxy, schema_notification{std::move(notification)});
  });
  update_warnings(schemas_->now());
  schedule_check(leader_poll_interval);
}

schema_negotiator::~schema_negotiator() {
  schemas_->leave(token_);
  update_warnings({own_, true});
}

const state_forms& schema_negotiator::offered(const schema_table::standing& status) const {
  // A partition may have agreed on the new layouts before this node hears of the finalization.
  const bool are_in_use = earlier_ && status.agreed && !earlier_.covers(status.agreed);
  return !earlier_ || are_in_use || is_upgrade_finalized() ? own_ : earlier_;
}

bool schema_negotiator::is_settled(const schema_table::standing& status) const {
  return status.understands && status.agreed && status.agreed.text() == offered(status).text() &&
         (self_.baseline_ || !status.agreed.schema().empty());
}

void schema_negotiator::schedule_check(duration delay) {
  if (std::exchange(is_check_scheduled_, true)) return;
  // The jitter keeps members that started together from all asking at once.
  const auto jitter = delay * static_cast<int>(token_ / 2 % 100) / 100;
  self_.delayed_send(&self_, delay + jitter, negotiation_timer{});
}

void schema_negotiator::handle(negotiation_timer timer) {
  if (timer.action == negotiation_timer::kind::answer) return send_answer();
  if (timer.action == negotiation_timer::kind::conclude) {
    if (timer.question != question_) return;
    is_answer_window_over_ = true;
    return conclude();
  }
  is_check_scheduled_ = false;
  const auto status = schemas_->now();
  update_warnings(status);
  if (!is_settled(status)) return ask();
  backoff_ = question_backoff_min;
  if (status.agreed.text() != own_.text()) schedule_check(finalization_poll_interval);
}

void schema_negotiator::ask() {
  self_.request(self_.replica_, 5s, get_replica_status{})
      .then(
          [this](const replica_report& report) {
            if (report.leader == 0 && self_.baseline_)
              self_.first_agreement_deadline_ = self_.clock().now() + baseline_delay;
            if (report.leader == 0) return schedule_check(leader_poll_interval);
            // If another member is asking, the resulting agreement reaches this member too.
            if (self_.clock().now() - peer_question_at_ < 2 * answer_window)
              return schedule_check(answer_window);
            schedule_check(answer_window + backoff_);
            backoff_ = std::min(2 * backoff_, question_backoff_max);
            ask(report);
          },
          [this](const caf::error&) { schedule_check(question_backoff_min); });
}

void schema_negotiator::ask(const replica_report& group) {
  question_ = random_not_zero();
  members_ = group.voters;
  members_.insert(members_.end(), group.learners.begin(), group.learners.end());
  is_answer_window_over_ = false;
  answers_.clear();
  offered_schemas_.clear();
  append_to_log(forms_question{question_});
  self_.delayed_send(&self_, answer_window, negotiation_timer{negotiation_timer::kind::conclude, question_});
}

/// Members may answer until the next question is asked, because the latency of the log is unknown.
void schema_negotiator::conclude() {
  const auto has_answered = [this](std::uint32_t node) {
    return std::ranges::contains(answers_, node, &forms_answer::node);
  };
  if (!std::ranges::all_of(members_, has_answered)) return;
  question_ = 0;
  const auto agreed = schemas_->now().agreed;
  if (auto next = consensus::conclude(answers_, agreed, members_.size())) {
    next->number = random_not_zero();
    append_to_log(*next);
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
  if (chosen != answers_.end()) append_to_log(schema_agreement{offered_schemas_.at(chosen->node)});
}

void schema_negotiator::receive(const forms_question& question, std::uint64_t sent_ms) {
  const auto now_ms = command_time();
  const std::chrono::milliseconds age{now_ms > sent_ms ? now_ms - sent_ms : sent_ms - now_ms};
  if (age > question_age_max) return;
  if (question.token != question_ && age < answer_window) peer_question_at_ = self_.clock().now();
  // A log replay delivers many questions at once, and only the last one can still matter.
  if (std::exchange(unanswered_question_, question.token) == 0)
    self_.delayed_send(&self_, answer_delay, negotiation_timer{negotiation_timer::kind::answer});
}

/// A restarted node answers again when it replays its log, possibly with a different program.
void schema_negotiator::receive(const forms_answer& answer) {
  if (answer.to != question_) return;
  std::erase_if(answers_, [&](const forms_answer& earlier) { return earlier.node == answer.node; });
  answers_.push_back(answer);
  // Requests are waiting for the first agreement, so it is concluded as early as possible. Later agreements
  // can wait for answers from nodes that are not members yet.
  if (is_answer_window_over_ || !schemas_->now().agreed) conclude();
}

void schema_negotiator::send_answer() {
  // A new cluster learns its version within moments, and should begin with the newest layouts.
  if (earlier_ && cluster_version() == unknown_cluster_version) {
    self_.delayed_send(&self_, leader_poll_interval, negotiation_timer{negotiation_timer::kind::answer});
    return;
  }
  self_.request(self_.replica_, 5s, get_replica_status{})
      .then(
          [this, question = std::exchange(unanswered_question_, 0)](const replica_report& report) {
            if (report.node == 0) return;
            const auto status = schemas_->now();
            if (!self_.baseline_) append_to_log(schema_offer{question, report.node, own_.schema()});
            append_to_log(forms_answer{question, token_, status.understands,
                                       status.conflict.empty() ? offered(status).text() : conflicting_forms,
                                       report.node});
          },
          [](const caf::error&) {});  // The question will be repeated.
}

void schema_negotiator::handle(schema_table::news notification) {
  if (notification.state) {
    transfer_agreement_ = notification.agreement;
    return send_state(notification.agreement, std::move(notification.state), 0);
  }
  if (!notification.word) {
    if (is_answer_window_over_) question_ = 0;  // The collected answers are out of date.
    const auto status = schemas_->now();
    update_warnings(status);
    if (!is_settled(status)) schedule_check(backoff_);
    return;
  }
  if (const auto* question = std::get_if<forms_question>(&*notification.word))
    return receive(*question, notification.said_ms);
  if (const auto* answer = std::get_if<forms_answer>(&*notification.word)) receive(*answer);
  if (const auto* offer = std::get_if<schema_offer>(&*notification.word);
      offer && offer->question == question_)
    offered_schemas_[offer->node] = offer->schema;
}

/// Sends the state in chunks. Each chunk is submitted after the previous one is committed.
void schema_negotiator::send_state(std::uint64_t agreement, std::shared_ptr<const std::string> state,
                                   std::size_t offset) {
  if (agreement != transfer_agreement_ || offset >= state->size()) return;
  state_part part{agreement, offset, state->size(), state->substr(offset, state_chunk_bytes)};
  const auto next = offset + part.bytes.size();
  append_to_log(std::move(part), [this, agreement, state = std::move(state), next](bool done) {
    // After a failure, a member that lacks the state asks again.
    if (done) send_state(agreement, state, next);
  });
}

void schema_negotiator::append_to_log(const forms_word& word, const std::function<void(bool)>& callback) {
  submit submission{static_cast<std::uint8_t>(request_kind::write), make_command(word, command_time()), 0};
  if (!self_.state_.empty()) submission.payload = addressed_to(self_.state_, submission.payload);
  self_.request(self_.replica_, caf::infinite, std::move(submission))
      .then(
          [callback](const submit_result& result) {
            if (callback) callback(outcome{result.outcome} == outcome::done);
          },
          [](const caf::error&) {});
}

void schema_negotiator::update_warnings(const schema_table::standing& status) const {
  const auto subject =
      self_.state_.empty() ? "the replicated state" : "the replicated state \"" + self_.state_ + '"';
  const auto warning_key = [&](const char* prefix) {
    return self_.state_.empty() ? prefix : prefix + ('/' + self_.state_);
  };
  const auto set_warning = [&](const char* prefix, bool is_active, warning_level level,
                               const std::string& text) {
    const auto bars = level == warning_level::problem ? warning_bar::leading : warning_bar::nothing;
    if (is_active)
      process_warnings().warn({warning_key(prefix), level, text, bars});
    else
      process_warnings().clear(warning_key(prefix));
  };
  auto conflict = status.conflict;
  if (conflict.empty() && status.agreed) conflict = own_.conflict_with(status.agreed);
  const bool is_behind = status.agreed && (!own_.covers(status.agreed) || !conflict.empty());
  const bool is_older = is_behind && status.agreed.covers(own_) && conflict.empty();
  if (!conflict.empty()) conflict = " (" + conflict + ')';
  set_warning("older-program", is_older, warning_level::problem,
              subject +
                  " has fields that this node does not know, because its program is older than that of most "
                  "nodes. This node only votes. Start it with the newer program, or roll back most nodes, "
                  "which discards these fields");
  set_warning("other-program", is_behind && !is_older, warning_level::problem,
              "the fields of this program are incompatible with " + subject +
                  ": fields may only be added or removed at the end. This node only votes. Start it with a "
                  "compatible program" +
                  conflict);
  set_warning("unreadable-state", !is_behind && !status.understands, warning_level::problem,
              "this program does not understand " + subject +
                  ": this node only votes until another node sends it a state that it can read, or until it "
                  "is started with the program that wrote the state");
  set_warning(
      "newer-program",
      !is_behind && status.understands && status.agreed && status.agreed.text() != offered(status).text(),
      warning_level::note,
      "new fields of " + subject + " are not in use yet, as some nodes run an older program");
}

}  // namespace bulwark::consensus
