// SPDX-License-Identifier: BSD-3-Clause
// Sends the outboxes of keys, and applies each of their messages once.
#include <algorithm>

#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/consensus/job_queue.hpp"
#include "key_activations.hpp"
#include "topics/topic_broker.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration delivery_timeout = std::chrono::seconds{30};
/// Fewer failures than this are normal while a node is being replaced.
constexpr std::uint32_t failures_before_warning = 8;
constexpr duration outbox_problem_shown = std::chrono::minutes{1};

bool have_same_receiver(const outgoing& first, const outgoing& second) {
  return first.service == second.service && first.key == second.key;
}

later<done> submit_from_outbox(const job_queue& queue, const outgoing& entry) {
  submit_options options{.priority = entry.priority};
  if (entry.due_ms != 0) options.at.emplace(std::chrono::milliseconds{entry.due_ms});
  return queue.submit_packed(entry.key, entry.type, without_schema(entry.value), options).then([](bool) {});
}

}  // namespace

// -- sending

caf::error key_activations::check_outbox(const turn_report& report) const {
  if (!is_version_3_ && (!report.outbox.empty() || report.label_and_retention)) return unsupported_error();
  for (const auto& entry : report.outbox)
    if (entry.kind == outgoing_kind::job && !node_.find_job_queue(entry.service).first)
      return caf::make_error(
          caf::sec::invalid_argument,
          std::string{"a job cannot be submitted; add durable_jobs() to the application's parts"});
  if (!node_.topic_broker &&
      std::ranges::count(report.outbox, outgoing_kind::publication, &outgoing::kind) > 0)
    return caf::make_error(caf::sec::invalid_argument, std::string{topics::missing_part_problem});
  return {};
}

void key_activations::number_outbox(const key_activation& activation, kept_key& stored) {
  for (auto& extension : stored.extensions)
    for (auto& entry : extension.outbox)
      if (entry.position == outbox_position{}) entry.position = {activation.token, ++last_request_number_};
}

instant key_activations::attend_outbox(key_activation& activation) {
  const auto& outbox = activation.kept->extension().outbox;
  if (outbox.empty() || vacating_[shard_of(*activation.key)]) return instant::max();
  auto& sender = duties_of(activation).sender;
  const outbox_position saved{activation.token, activation.saved_serial};
  for (auto& entry : sender.take_due(outbox, saved, host_.clock().now())) {
    const request_tracing::scope traced{request_tracing::parse_traceparent(entry.trace)};
    // All saved messages for a topic go together, and the last stands for them.
    std::vector<topics::publication> batch;
    for (const auto& queued : outbox) {
      if (entry.kind != outgoing_kind::publication || queued.position > saved) break;
      if (!have_same_receiver(queued, entry)) continue;
      batch.push_back(
          {queued.key, queued.type, queued.value, scoped_name(kind_.name, *activation.key), queued.position});
      entry.position = queued.position;
    }
    const auto transmission = batch.empty() ? transmit(*activation.key, entry)
                                            : topics::publish(node_.topic_broker, std::move(batch));
    transmission.start(&host_, [this, key = *activation.key, entry](const caf::expected<done>& result) {
      const auto error = result ? caf::error{} : result.error();
      // The result may be known at once, but the activation must not change while it is being attended
      // to.
      host_.send(&host_, host_task{[=, this] { on_transmitted(key, entry, error); }});
    });
  }
  return sender.next_retry();
}

later<done> key_activations::transmit(const std::string& sender, const outgoing& entry) const {
  using namespace key_control;
  if (entry.kind == outgoing_kind::commit)
    return ask(key_of(entry.service, entry.key), delivery_timeout,
               lock_request{lock_step::commit, entry.attempt});
  if (entry.kind == outgoing_kind::message)
    return ask(key_of(entry.service, entry.key), delivery_timeout,
               delivery{scoped_name(kind_.name, sender), entry.position, entry.type, entry.value});
  if (entry.kind == outgoing_kind::idempotent_message)
    return ask(key_of(entry.service, entry.key), delivery_timeout,
               delivery{.type = entry.type, .value = entry.value});
  const auto [table, runner] = node_.find_job_queue(entry.service);
  if (!table)
    return caf::make_error(service_error::not_handled, std::string{"this program has no job queue"});
  return submit_from_outbox(job_queue{table, runner}, entry);
}

void key_activations::on_transmitted(const std::string& sender, const outgoing& entry,
                                     const caf::error& error) {
  auto* const activation = find(sender);
  if (!activation || !activation->kept) return;
  if (std::ranges::count(activation->kept->extension().outbox, entry.position, &outgoing::position) == 0)
    return;
  const auto now = host_.clock().now();
  if (!error) {
    duties_of(*activation).sender.on_confirmed(entry);
    auto stored = *activation->kept;
    stored.change_extension([&](key_extension& extension) {
      std::erase_if(extension.outbox, [&](const outgoing& queued) {
        return have_same_receiver(queued, entry) && queued.position <= entry.position;
      });
    });
    save(*activation, std::move(stored));
  } else if (duties_of(*activation).sender.on_failed(entry, now) >= failures_before_warning) {
    status_.outbox_problem =
        one_line("an outbox of the keyed service " + kind_.name + " keeps retrying to deliver to " +
                 entry.service + ": " + error_sentence(error));
    outbox_problem_until_ = now + outbox_problem_shown;
  }
  advance(*activation);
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
