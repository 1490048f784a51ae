// SPDX-License-Identifier: BSD-3-Clause
#include "key_activations.hpp"

#include <utility>

#include "arbiter_messages.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "bulwark/consensus/unreplicated.hpp"
#include "core/rows/reserved_rows.hpp"
#include "data_protocol.hpp"
#include "kind_settings.hpp"
#include "lease/lease_holder.hpp"
#include "lease/work_pause.hpp"
#include "outbox_transport.hpp"
#include "stored_answers.hpp"
#include "suspects.hpp"

namespace bulwark::consensus::keys {

namespace {

constexpr duration inquiry_timeout = std::chrono::seconds{10};

/// The core keeps this for each actor.
struct running_actor {
  caf::actor handle;
  std::uint64_t last_turn_id = 0;
};

/// An answer goes back to the key's actor, because only that may read its state.
caf::actor make_requester(service_actor& host) {
  return make_relay(host.home_system(), [address = host.address()](letter answer) {
    if (!answer.id.is_response()) return;
    const auto turn = answer.id.request_id().integer_value();
    if (auto* catcher = answer_catcher::current;
        catcher && catcher->turn == turn && catcher->host == address) {
      if (!catcher->answer) catcher->answer = std::move(answer.content);
    } else if (const auto alive = caf::actor_cast<caf::actor>(address)) {
      caf::anon_send(alive, delegated_answer{turn, std::move(answer.content)});
    }
  });
}

handler_outcome outcome_of_answer(const caf::message& answer) {
  if (!answer.match_elements<caf::error>() || !answer.get_as<caf::error>(0))
    return handler_outcome::succeeded;
  const auto& error = answer.get_as<caf::error>(0);
  if (is_node_loss(error)) return handler_outcome::node_lost;
  // A later release may have the handler that is missing now.
  const bool is_final =
      outcome_of(error) == request_outcome::refused && error != caf::sec::unexpected_message;
  return is_final ? handler_outcome::refused : handler_outcome::failed;
}

caf::error error_of_exit(const key_request& turn, const caf::error& reason) {
  // An exception is the handler's way to reject a transaction, so there is no point in another attempt.
  if (turn.passes_lock() && reason == caf::sec::runtime_error)
    return bulwark::detail::internal_error("a handler threw " + error_text(reason));
  return caf::make_error(caf::sec::request_receiver_down, "the key's actor exited: " + error_text(reason));
}

}  // namespace

key_activations::key_activations(service_actor& host, std::uint64_t holder_id, keyed_kind kind,
                                 const node_context& node, std::shared_ptr<lease_watchdog> watchdog,
                                 std::function<void(pending_ptr)> on_reroute)
    : host_{host},
      kind_{std::move(kind)},
      node_{node},
      watchdog_{std::move(watchdog)},
      on_reroute_{std::move(on_reroute)},
      requester_{make_requester(host)},
      core_{settings_of(kind_, host), *this, holder_id} {}

host_core& key_activations::core() {
  const auto now = host_.clock().now();
  core_.observe({.now = now,
                 .sheds_load = process_shedding().queue_time.load() != duration::zero(),
                 .is_on_disk = replica_.storage() != nullptr,
                 .is_disk_short = replica_.is_disk_short(now)});
  return core_;
}

caf::error key_activations::check_support(const pending_request& request) const {
  return core_.context().supports(request) ? caf::error{} : error_for(core_.context().unsupported_error());
}

// -- events

void key_activations::admit(pending_ptr request) {
  if (request->prepare_to_run(node_)) return core().admit(std::move(request));
  request->fail(caf::make_error(service_error::not_handled,
                                std::string{"other work that may crash this node is running"}));
}

void key_activations::take(turn_report& report) {
  const auto* activation = core_.find(report.key);
  if (!activation || !activation->actor.turn()) return;
  auto& turn = static_cast<pending_request&>(*activation->actor.turn());
  turn_actors_.erase(std::any_cast<const running_actor&>(activation->actor.handle()).last_turn_id);
  auto& result = report.result;
  result.outcome = outcome_of_answer(report.answer);
  turn.handler_answer = std::move(report.answer);
  if (turn.as<outbox_message>() && result.outcome == handler_outcome::refused)
    complain("delivery to " + kind_.name,
             "an actor of the keyed service " + kind_.name + " rejected a " +
                 turn.envelope.content.get_as<key_control::delivery>(0).type +
                 " from an outbox: " + error_sentence(turn.handler_answer.get_as<caf::error>(0)));
  if (!rolls_back(turn, result.outcome))
    if (auto problem = prepare_to_store(turn, key_locks::visible_record(*activation), result)) {
      result.outcome = handler_outcome::unusable;
      turn.handler_answer = caf::make_message(std::move(problem));
    }
  core().on_turn_finished(report.key, std::move(result));
}

caf::error key_activations::prepare_to_store(const pending_request& turn, const kept_key& before,
                                             turn_result& result) try {
  if (!result.is_erased || versions_.keeps_old_default()) {
    kept_key converted{.state = before.state, .default_version = before.default_version};
    versions_.store(std::move(result.state), converted);
    result.state = std::move(converted.state);
    result.default_version = converted.default_version;
  }
  for (const auto& edit : result.edits)
    for (const auto& [position, value] : edit.elements) versions_.note_element(value);
  if (turn.as<idempotent_call>()) {
    auto& system = host_.home_system();
    auto value = once::pack_answer(turn.handler_answer);
    result.is_reply_a_value = value.has_value();
    result.reply =
        value ? *std::move(value)
              : pack_other_answer(system, turn.message_for(handler_reply{.has_changed_key = true}, system));
  }
  return check_transports(node_, result.outbox);
} catch (const schema_error& problem) {
  return note_schema_problem(problem);
} catch (const std::length_error& problem) {
  return error_for(unsaved_state_error(problem.what()));
}

caf::error key_activations::note_schema_problem(const schema_error& problem) {
  status_.note_schema_problem(problem.what(), host_.clock().now());
  return caf::make_error(caf::sec::unexpected_message, std::string{problem.what()});
}

void key_activations::take(const key_ended& ended) {
  const auto* activation = core_.find(ended.key);
  const auto* actor = activation ? std::any_cast<running_actor>(&activation->actor.handle()) : nullptr;
  if (!actor || actor->handle.id() != ended.actor) return;
  if (auto* turn = static_cast<pending_request*>(activation->actor.turn()))
    turn->handler_answer = caf::make_message(error_of_exit(*turn, ended.reason));
  turn_actors_.erase(actor->last_turn_id);
  core().on_actor_exited(ended.key);
}

void key_activations::take(delegated_answer& late) {
  if (const auto actor = turn_actors_.extract(late.turn))
    caf::anon_send(actor.mapped(), turn_over{std::move(late.answer)});
}

void key_activations::read_from_disk() {
  const auto read = core_.begin_cold_read(batch_bytes_max);
  replica_.read_cold(read.query).start(&host_, [this, number = read.number](caf::expected<found_rows> reply) {
    defer([this, number, found = reply ? std::move(*reply) : found_rows{}]() mutable {
      core().end_cold_read(number, std::move(found));
    });
  });
}

void key_activations::read_rows_for_core(std::size_t remote_bytes_max) {
  while (core_.needs_read(row_source::replica)) {
    auto cached = replica_.read_cached(core_.begin_read(row_source::replica, batch_bytes_max));
    core().end_cached_read(std::move(cached));
  }
  while (core_.needs_cold_read()) read_from_disk();
  if (!core_.needs_read(row_source::leader)) return;
  ask(node_.state, holder_lease, core_.begin_read(row_source::leader, remote_bytes_max))
      .start(&host_, [this](caf::expected<found_rows> reply) {
        defer([this, found = reply ? std::move(*reply) : found_rows{}]() mutable {
          core().end_read(row_source::leader, std::move(found));
        });
      });
}

std::size_t key_activations::fill(exchange& command, std::size_t bytes_max) {
  const auto bytes = core_.fill(command, bytes_max);
  versions_.fill(command);
  return bytes;
}

void key_activations::settle(view& table, instant lease_end) {
  permit_->extend(lease_end);
  versions_.update(table);
  replica_.update_storage();
  status_.on_view(table, versions_.keeps_old_default(), replica_.storage() != nullptr, host_.clock().now());
  core().settle(table, lease_end, versions_.keeps_old_default() ? kind_.default_state() : packed{});
}

void key_activations::abandon() {
  permit_->end();
  status_.withdraw();
  core_.abandon();
}

// -- effects

bool key_activations::is_work_paused() const { return work_pause::of_this_node().is_in_force(); }

std::int64_t key_activations::time_of_day_ms() const {
  return consensus::time_of_day_ms(host_.home_system());
}

std::string_view key_activations::memory_problem() const {
  return is_memory_short() ? memory_shortage_text : "";
}

void key_activations::reply(const key_request& request, const key_reply& answer) {
  const auto& pending = static_cast<const pending_request&>(request);
  if (const auto* error = std::get_if<host_error>(&answer)) {
    if (error->cause == host_error::code::try_another_host) return pending.refuse(error_for(*error));
    if (error->cause == host_error::code::shed) ++process_shedding().refused_requests;
  }
  pending.answer(pending.message_for(answer, host_.home_system()));
}

void key_activations::reroute(key_request_ptr request) {
  on_reroute_(pending_ptr{static_cast<pending_request*>(request.release())});
}

bool key_activations::run_handler(key_request& request, std::any& actor, const kept_key& record,
                                  std::uint64_t token) {
  auto& turn = static_cast<pending_request&>(request);
  caf::message content;
  try {
    content = turn.content_for_handler(host_.home_system());
    if (!actor.has_value()) actor = running_actor{start_actor(turn.key, record, token)};
  } catch (const schema_error& problem) {
    turn.handler_answer = caf::make_message(note_schema_problem(problem));
    return false;
  }
  auto& [receiver, turn_id] = std::any_cast<running_actor&>(actor);
  const auto id = caf::make_message_id(turn_id = ++last_turn_id_);
  turn_actors_.emplace(turn_id, receiver);
  request_context context{
      turn.deadline, host_.address(), turn.above,
      std::make_shared<const key_control::turn_id>(key_control::turn_id{kind_.name, turn.key, turn.number}),
      turn.timeline.trace};
  // The reply is stored for the caller's retry, which would otherwise get the error of a handler that was
  // cut off halfway. turn_limit still bounds the handler.
  if (turn.as<idempotent_call>()) {
    context.deadline = instant::max();
    context.above = nullptr;
  }
  turn.timeline.enter("handle");
  turn.registration = {requester_.address(), id, std::make_shared<request_context>(std::move(context))};
  post_letter(receiver, {caf::actor_cast<caf::strong_actor_ptr>(requester_), id, std::move(content)});
  return true;
}

caf::actor key_activations::start_actor(const std::string& key, const kept_key& record, std::uint64_t token) {
  auto state = versions_.for_actor(record);
  std::map<std::string, std::int64_t> last_positions;
  for (const auto& header : record.extension().collections)
    if (header.kind == collection_kind::items) last_positions[header.name] = header.last;
  auto actor =
      kind_.spawn(host_.home_system(), {key, token, std::move(state), permit_, watchdog_, host_.address(),
                                        requester_.address(), node_.state, std::move(last_positions)});
  actor->attach_functor([host = host_.address(), key, id = actor.id()](const caf::error& reason) {
    if (const auto alive = caf::actor_cast<caf::actor>(host))
      caf::anon_send(alive, key_ended{key, id, reason});
  });
  return actor;
}

void key_activations::kill_actor(const std::any& actor) {
  kill_now(std::any_cast<const running_actor&>(actor).handle);
}

void key_activations::transmit(const std::string& key, const std::vector<outgoing>& entries,
                               bool is_suspect) {
  const request_tracing::scope traced{request_tracing::parse_traceparent(entries.front().trace)};
  keys::transmit(node_, scoped_name(kind_.name, key), entries, is_suspect)
      .start(&host_, [this, key, last = entries.back()](const caf::expected<done>& result) {
        defer([this, key, last, error = result ? caf::error{} : result.error()] {
          const auto failure = error ? std::optional{classify_failure(error)} : std::nullopt;
          const auto failures = core().on_transmitted(key, last, failure);
          status_.note_failed_delivery(last, error, failures, host_.clock().now());
        });
      });
}

void key_activations::ask_arbiter(const std::string& key, const attempt_id& attempt) {
  using key_control::lock_request, key_control::lock_step;
  ask(find_key(node_, arbitration::arbiter_service, attempt.name), inquiry_timeout,
      arbitration::resolve{attempt})
      .start(&host_, [this, attempt, key](const caf::expected<bool>& has_committed) {
        if (!has_committed) return;
        caf::anon_send(keyed_ref{caf::actor_cast<caf::actor>(&host_)}[key],
                       lock_request{*has_committed ? lock_step::commit : lock_step::abort, attempt});
      });
}

void key_activations::send_probe(key_control::deadlock_probe probe) {
  const auto receiver = probe.path.back();
  const auto host = receiver.service == kind_.name ? caf::actor_cast<caf::actor>(&host_)
                                                   : node_.find_key_host(receiver.service);
  if (host) caf::anon_send(keyed_ref{host}[receiver.key], std::move(probe));
}

void key_activations::list_unfinished(const key_listing::list_keys& query) {
  ask(node_.state, holder_lease, query)
      .start(&host_, [this, query](const caf::expected<key_listing::key_page>& page) {
        defer([this, query, page] {
          if (!page) return core().on_search_failed();
          for (const auto& listed : page->keys) core().on_unfinished_key(listed.key);
          if (page->keys.size() == query.count)
            list_unfinished({.shards = query.shards, .after = page->keys.back().key});
        });
      });
}

template <class Reply, class Event>
void key_activations::query_for_core(const later<Reply>& query, duration delay, const Event& event) {
  const auto start = [this, query, event] {
    query.start(&host_, [this, event](caf::expected<Reply> reply) {
      defer([event, result = reply ? std::optional{std::move(*reply)} : std::nullopt] { event(result); });
    });
  };
  if (delay == duration::zero()) return start();
  bulwark::detail::wait_then(&host_, delay, start);
}

void key_activations::find_stale_keys(std::uint64_t question, const key_data::check_rows& query) {
  query_for_core(ask(node_.state, inquiry_timeout, query), {},
                 [this, question](const auto& found) { core().on_stale_keys(question, found); });
}

void key_activations::read_elements(std::uint64_t question, const key_data::read_elements& query,
                                    duration delay) {
  query_for_core(
      ask(node_.state, holder_lease, query), delay,
      [this, question, key = query.key](const auto& page) { core().on_elements(key, question, page); });
}

void key_activations::find_owners(const std::string& key, std::uint64_t question,
                                  const std::vector<std::string>& entries, duration delay) {
  std::vector<later<key_data::found_entries>> searches;
  for (const auto& entry : entries) {
    auto [from, to] = rows::names_with(entry);
    searches.push_back(ask(kind_.all_tables ? kind_.all_tables : node_.state, holder_lease,
                           key_data::find_entries{key_data::search_kind::rows, index_of_entry(entry),
                                                  std::move(from), std::move(to)}));
  }
  const auto join = [](const std::vector<key_data::found_entries>& replies) {
    key_data::found_entries found;
    for (const auto& reply : replies) {
      found.entries.insert(found.entries.end(), reply.entries.begin(), reply.entries.end());
      found.unbuilt |= reply.unbuilt;
    }
    return found;
  };
  query_for_core(when_all(std::move(searches)).then(join), delay,
                 [this, key, question](const auto& found) { core().on_owners_found(key, question, found); });
}

void key_activations::trace(key_request& request, std::string_view phase, std::string_view reason) {
  static_cast<pending_request&>(request).timeline.enter(phase, reason);
}

void key_activations::log_suspect(const std::string& text) { complain(text, text); }

/// The key is not logged, because it is user data and there may be millions of keys.
void key_activations::log_failure(const key_request& turn, const key_reply& cause, duration retry_after) {
  const auto answer = static_cast<const pending_request&>(turn).message_for(cause, host_.home_system());
  const auto sentence = error_sentence(answer.get_as<caf::error>(0));
  if (const auto* due = turn.as<due_reminder>()) {
    complain("reminder of " + kind_.name, "the reminder \"" + due->name + "\" of the keyed service " +
                                              kind_.name + " failed and is retried in " +
                                              std::to_string(whole_ms(retry_after)) + " ms: " + sentence);
  } else {
    complain("keyed " + kind_.name, "an actor of the keyed service " + kind_.name + " failed: " + sentence);
  }
}

}  // namespace bulwark::consensus::keys
