// SPDX-License-Identifier: BSD-3-Clause
// Sends the outboxes of keys, and applies each of their messages once.
#include <algorithm>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/core/crash_policy.hpp"
#include "bulwark/consensus/core/workflow_record.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "key_activations.hpp"
#include "outbox_transport.hpp"
#include "suspects.hpp"
#include "topics/topic_broker.hpp"

namespace bulwark::consensus::keys {

namespace {

/// Fewer failures than this are normal while a node is being replaced.
constexpr std::uint32_t failures_before_warning = 8;
constexpr duration outbox_problem_shown = std::chrono::minutes{1};

/// All saved messages for a topic go together, unless one of them may have caused a crash.
std::vector<outgoing> batch_of(const outgoing& first, const std::vector<outgoing>& outbox,
                               outbox_position saved, std::uint8_t crashes) {
  if (first.kind != outgoing_kind::publication || crashes > 0) return {first};
  std::vector<outgoing> batch;
  for (const auto& queued : outbox)
    if (queued.position <= saved && queued.has_receiver_of(first)) batch.push_back(queued);
  return batch;
}

/// Transactions and workflows depend on these entries.
bool is_internal_entry(const std::string& sender_service, const outgoing& entry) {
  return entry.kind == outgoing_kind::commit || entry.kind == outgoing_kind::idempotent_message ||
         sender_service == workflows::instance_service;
}

}  // namespace

// -- sending

caf::error key_activations::check_outbox(const turn_report& report) const {
  if (!is_version_3_ && (!report.outbox.empty() || report.label_and_retention)) return unsupported_error();
  for (const auto& entry : report.outbox)
    if (entry.kind == outgoing_kind::job && !node_.find_job_queue(entry.service).first)
      return bulwark::detail::internal_error(
          "a job cannot be submitted; add durable_jobs() to the application's parts");
  if (!node_.topic_broker &&
      std::ranges::count(report.outbox, outgoing_kind::publication, &outgoing::kind) > 0)
    return bulwark::detail::internal_error(std::string{topics::missing_part_problem});
  return {};
}

void key_activations::number_outbox(const key_activation& activation, kept_key& stored) {
  for (auto& extension : stored.extensions)
    for (auto& entry : extension.outbox)
      if (entry.position == outbox_position{}) entry.position = {activation.token, ++last_request_number_};
}

void key_activations::change_outbox_entry(key_activation& activation, outbox_position position,
                                          const std::function<void(outgoing&)>& change) {
  auto& outbox = activation.kept->extensions.front().outbox;
  auto& entry = *std::ranges::find(outbox, position, &outgoing::position);
  const std::pair before{entry.crashes, entry.dead_since_ms};
  change(entry);
  if (before != std::pair{entry.crashes, entry.dead_since_ms}) save(activation, *activation.kept);
}

outbox_crashes::verdict key_activations::count_attempt(key_activation& activation, const outgoing& entry) {
  if (!is_version_6_) return {.may_send = true};
  outbox_crashes::verdict verdict;
  change_outbox_entry(activation, entry.position, [&](outgoing& stored) {
    verdict = activation.duties->crashes.before_attempt(stored, {host_.clock().now(),
                                                                 time_of_day_ms(host_.home_system()),
                                                                 {activation.token, activation.saved_serial},
                                                                 ++last_request_number_});
  });
  if (verdict.may_send && crash_policy::is_suspect(verdict.crashes)) {
    const auto text = "a " + entry.type + " from an outbox of the keyed service " + kind_.name +
                      " was being delivered in " + std::to_string(verdict.crashes) +
                      " node failures, and is now a suspect; see `outbox`";
    complain(text, text);
  }
  return verdict;
}

instant key_activations::attend_outbox(key_activation& activation) {
  const auto outbox = [&]() -> const auto& { return activation.kept->extension().outbox; };
  if (outbox().empty()) return instant::max();
  auto& duties = duties_of(activation);
  if (vacating_[shard_of(*activation.key)]) {
    for (std::size_t index = 0; index < outbox().size(); ++index)
      if (outbox()[index].crashes > 0)
        change_outbox_entry(activation, outbox()[index].position,
                            [&](outgoing& stored) { duties.crashes.withdraw(stored); });
    return instant::max();
  }
  const outbox_position saved{activation.token, activation.saved_serial};
  for (const auto& entry : duties.sender.take_due(outbox(), saved, host_.clock().now())) {
    const auto verdict = count_attempt(activation, entry);
    if (!verdict.may_send) {
      duties.sender.postpone(entry, verdict.ask_again_at);
      continue;
    }
    const request_tracing::scope traced{request_tracing::parse_traceparent(entry.trace)};
    const auto batch = batch_of(entry, outbox(), saved, verdict.crashes);
    const auto report = [this, key = *activation.key,
                         last = batch.back()](const caf::expected<done>& result) {
      const auto error = result ? caf::error{} : result.error();
      // The result may be known at once, but the activation must not change while it is being attended to.
      host_.send(&host_, host_task{[=, this] { on_transmitted(key, last, error); }});
    };
    transmit(node_, scoped_name(kind_.name, *activation.key), batch,
             crash_policy::is_suspect(verdict.crashes))
        .start(&host_, report);
  }
  return duties.sender.next_retry();
}

void key_activations::on_transmitted(const std::string& sender, const outgoing& entry,
                                     const caf::error& error) {
  auto* const activation = find(sender);
  if (!activation || !activation->kept) return;
  if (std::ranges::count(activation->kept->extension().outbox, entry.position, &outgoing::position) == 0)
    return;
  auto& duties = duties_of(*activation);
  if (!error) {
    duties.sender.on_confirmed(entry);
    duties.crashes.forget(entry);
    auto stored = *activation->kept;
    stored.change_extension([&](key_extension& extension) {
      std::erase_if(extension.outbox, [&](const outgoing& queued) {
        return queued.has_receiver_of(entry) && queued.position <= entry.position;
      });
    });
    save(*activation, std::move(stored));
    return advance(*activation);
  }
  const auto now = host_.clock().now();
  if (is_version_6_)
    change_outbox_entry(*activation, entry.position, [&](outgoing& stored) {
      duties.crashes.after_failure(stored, classify_failure(error), now);
    });
  if (duties.sender.on_failed(entry, now) >= failures_before_warning) {
    status_.outbox_problem =
        one_line("an outbox of the keyed service " + kind_.name + " keeps retrying to deliver to " +
                 entry.service + " (see `outbox`): " + error_sentence(error));
    outbox_problem_until_ = now + outbox_problem_shown;
  }
  advance(*activation);
}

void key_activations::steer_outbox(key_activation& activation, pending_request request) {
  using dead_letters::outbox_action;
  const auto [action, position] = *request.as<dead_letters::steer_outbox>();
  auto stored = *activation.kept;
  std::uint64_t changed = 0;
  stored.change_extension([&, action = action, position = position](key_extension& extension) {
    auto& outbox = extension.outbox;
    const auto entry = std::ranges::find(outbox, position, &outgoing::position);
    if (entry == outbox.end()) return;
    const auto chosen = *entry;
    const auto has_same_receiver = [&](const outgoing& queued) { return queued.has_receiver_of(chosen); };
    if (std::any_of(outbox.begin(), entry, has_same_receiver)) return;
    if (action == outbox_action::retry) {
      entry->crashes = 0;
      entry->dead_since_ms = 0;
      changed = 1;
    } else if (!is_internal_entry(kind_.name, chosen)) {
      changed = std::erase_if(outbox, [&](const outgoing& queued) {
        return has_same_receiver(queued) && !is_internal_entry(kind_.name, queued) &&
               (action == outbox_action::discard_all || queued.position == position);
      });
    }
    if (changed == 0) return;
    duties_of(activation).sender.on_confirmed(chosen);
    duties_of(activation).crashes.forget(chosen);
  });
  reply_when_saved(activation, std::move(request), caf::make_message(changed), std::move(stored));
  // Nothing else would start the attempt if the entry has only lost its backoff.
  if (changed > 0) check_again_at(activation, host_.clock().now());
}

// -- receiving

bool key_activations::answer_known_delivery(key_activation& activation, pending_request& request) {
  if (!request.request) return false;
  const auto last_applied = request.request->record->delivered;
  if (request.as<key_control::delivery>()->position <= last_applied) {
    reply_when_saved(activation, std::move(request), {}, *activation.kept);
    return true;
  }
  if (!are_requests_full_ || last_applied != outbox_position{}) return false;
  request.fail(caf::make_error(service_error::overloaded,
                               "the keyed service " + kind_.name +
                                   " has no room for more receipts; raise keyed_options::request_bytes_max"));
  return true;
}

void key_activations::add_receipt(key_activation& activation, const pending_request& request,
                                  caf::message& answer) {
  const auto& delivered = *request.as<key_control::delivery>();
  if (answer.match_elements<caf::error>() && answer.get_as<caf::error>(0))
    complain("delivery to " + kind_.name,
             "an actor of the keyed service " + kind_.name + " rejected a " + delivered.type +
                 " from an outbox: " + error_sentence(answer.get_as<caf::error>(0)));
  answer = {};
  if (!request.request) return;
  request.request->record->delivered = delivered.position;
  activation.handled_bytes += request.key.size() + delivered.sender.size();
  activation.handled.push_back({request.key, delivered.sender, *request.request->record, true});
}

}  // namespace bulwark::consensus::keys
