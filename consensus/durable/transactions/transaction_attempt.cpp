// SPDX-License-Identifier: BSD-3-Clause
#include "transaction_attempt.hpp"

#include <algorithm>

#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "bulwark/consensus/core/crash_policy.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "keyed/stored_answers.hpp"
#include "keyed/suspects.hpp"
#include "lease/lease_holder.hpp"
#include "log/random_not_zero.hpp"

namespace bulwark::detail {

using consensus::attempt_limit;
using consensus::key_control::lock_request;
using consensus::key_control::lock_step;
using consensus::keys::outgoing;
using consensus::keys::outgoing_kind;

namespace {

constexpr std::size_t written_keys_max = 32;
constexpr std::size_t read_keys_max = 1024;
/// Up to this many keys are tried together only once. If they are contended, they are locked one by one.
constexpr std::size_t lock_batch_min = 4;
constexpr std::size_t decision_bytes_max = 128u << 10;
constexpr std::size_t rejection_text_bytes_max = 4096;

bool is_refusal(const caf::error& error) { return outcome_of(error) == request_outcome::refused; }

caf::error invalid_transaction(const std::string& reason) {
  return caf::make_error(caf::sec::invalid_argument, reason);
}

}  // namespace

std::string check_attempt_timeout(const transaction_options& options) {
  if (options.attempt_timeout > duration::zero() && options.attempt_timeout <= attempt_timeout_max) return {};
  return "attempt_timeout is out of range; expected above zero, and at most 10 s";
}

transaction_attempt::transaction_attempt(std::shared_ptr<const transaction_plan> plan)
    : plan_{std::move(plan)} {
  for (const auto& handle : plan_->keys)
    participants_.try_emplace(address_of_key(handle), participant{handle});
  const auto keys_max = plan_->name ? written_keys_max : read_keys_max;
  if (participants_.size() > keys_max)
    throw std::invalid_argument{"the transaction has " + std::to_string(participants_.size()) +
                                " keys; expected at most " + std::to_string(keys_max)};
  if (const auto problem = check_attempt_timeout(plan_->options); !problem.empty())
    throw std::logic_error{problem};
  id_.number = consensus::random_not_zero();
  if (!plan_->name) return;
  id_.name = *plan_->name;
  if (id_.name.empty() || id_.name.size() > consensus::keys::key_bytes_max)
    throw std::invalid_argument{"the transaction's name has " + std::to_string(id_.name.size()) +
                                " bytes; expected 1 to 255"};
  using consensus::arbitration::arbiter_service;
  if (!plan_->names.own_state(consensus::keys::state_name(arbiter_service)))
    throw std::logic_error{"the application has no transactions; add transactions() to its parts"};
  arbiter_ = plan_->names.keyed(arbiter_service)[id_.name];
  for (const auto& [address, entry] : participants_)
    keys_hash_ +=
        stable_hash_of(consensus::keys::scoped_name(address.key, address.service)) * (2 * keys_hash_ + 1);
}

void transaction_attempt::start(const asking& context, bool is_retry, later<packed>::taker callback) {
  context_ = context;
  callback_ = std::move(callback);
  is_retry_ = is_retry;
  step_began_ = context.self->clock().now();
  if (!permit_.emplace(is_retry, step_began_).is_granted())
    return finish(is_retry ? caf::make_error(service_error::overloaded)
                           : shed_request("the transaction service"));
  if (!arbiter_) return lock_keys();
  choose_protocol();
  if (writer_) return look_up_name();
  open_at_arbiter([this] { lock_keys(); });
}

void transaction_attempt::choose_protocol() {
  const auto directory = consensus::partitions::partition_directory::of(plan_->names);
  if (!directory || !consensus::is_upgrade_finalized()) return;
  // While shards move to the partitions, this may be wrong. The group then lacks the guards of the offers.
  const auto group_of = [shards = directory->shards()](const std::string& key) {
    return shards.partition_of(consensus::keys::shard_of(key));
  };
  group_ = group_of(id_.name);
  if (std::ranges::all_of(participants_,
                          [&](const auto& entry) { return group_of(entry.first.key) == group_; }))
    writer_ = directory->writer;
}

void transaction_attempt::look_up_name() {
  using consensus::keys::commit_offer, consensus::keys::offer_kind;
  ask(arbiter_, duration::max(), consensus::one_phase::look_up_name{})
      .start(context_, [this, self = shared_from_this()](const caf::expected<commit_offer>& found) {
        if (!found) return abort(found.error());
        if (found->kind == offer_kind::decided) return accept(unpack<decision>(found->change.what.state));
        lock_keys();
      });
}

void transaction_attempt::open_at_arbiter(std::function<void()> proceed) {
  ask(arbiter_, duration::max(), consensus::arbitration::open_attempt{id_.number})
      .start(context_, [this, self = shared_from_this(),
                        proceed = std::move(proceed)](const caf::expected<decision>& known) {
        if (!known) return abort(known.error());
        id_.token = known->token;
        if (!known->is_made()) return proceed();
        release_keys();
        accept(*known);
      });
}

void transaction_attempt::lock_keys() {
  if (arbiter_) end_step(attempt_limit::step::open);
  attempt_context_ = context_;
  attempt_context_.deadline =
      std::min(context_.deadline, context_.self->clock().now() + plan_->options.attempt_timeout);
  if (participants_.size() > 1 && !is_retry_ && consensus::is_upgrade_finalized())
    return acquire_free_keys(participants_.begin());
  acquire(participants_.begin());
}

void transaction_attempt::acquire(participant_map::iterator next) {
  const auto timeout = plan_->options.attempt_timeout;
  if (next == participants_.end()) return run_body();
  next->second.may_be_locked = true;
  ask(next->second.handle, duration::max(),
      lock_request{lock_step::acquire, id_, consensus::whole_ms(timeout)})
      .start(attempt_context_, [this, self = shared_from_this(), next](const caf::expected<done>& granted) {
        if (!granted) return abort(granted.error());
        if (participants_.size() > lock_batch_min && consensus::is_upgrade_finalized())
          return acquire_free_keys(std::next(next));
        acquire(std::next(next));
      });
}

void transaction_attempt::acquire_free_keys(participant_map::iterator first) {
  const lock_request request{.step = lock_step::acquire,
                             .attempt = id_,
                             .timeout_ms = consensus::whole_ms(plan_->options.attempt_timeout),
                             .only_if_free = true};
  std::vector<later<bool>> requests;
  for (auto next = first; next != participants_.end() && requests.size() < lock_batch_size_; ++next) {
    next->second.may_be_locked = true;
    requests.push_back(ask<bool>(next->second.handle, duration::max(), request).reads_only());
  }
  const auto on_answers = [this, self = shared_from_this(),
                           first](const caf::expected<std::vector<bool>>& grants) {
    if (!grants) return abort(grants.error());
    end_step(attempt_limit::step::try_locks);
    const auto kept =
        static_cast<std::size_t>(std::find(grants->begin(), grants->end(), false) - grants->begin());
    const auto next = std::next(first, static_cast<std::ptrdiff_t>(kept));
    // To wait for a key while holding a later one could deadlock.
    // This message may be late. Without the token, it cannot undo what the attempt prepares afterwards.
    const lock_request give_back{lock_step::abort, {id_.name, 0, id_.number}};
    auto later_key = next;
    for (auto index = kept; index < grants->size(); ++index, ++later_key) {
      later_key->second.may_be_locked = false;
      if ((*grants)[index]) caf::anon_send(later_key->second.handle, give_back);
    }
    lock_batch_size_ = std::clamp(2 * kept, lock_batch_min, lock_batch_max);
    acquire(next);
  };
  step_began_ = context_.self->clock().now();
  when_all(std::move(requests)).start(attempt_context_, on_answers);
}

void transaction_attempt::end_step(attempt_limit::step kind) {
  const auto now = context_.self->clock().now();
  permit_->on_step(kind, now - std::exchange(step_began_, now));
}

// -- the body

void transaction_attempt::run_body() {
  is_in_body_ = true;
  const request_tracing::scope traced{context_.trace};
  const auto future = [this]() -> later<packed> {
    try {
      return plan_->body(transaction{shared_from_this()});
    } catch (...) {
      return internal_error("the transaction threw " +
                            error_text(error_of_exception(std::current_exception())));
    }
  }();
  future.start(attempt_context_, [self = shared_from_this()](caf::expected<packed> result) {
    self->finish_body(std::move(result));
  });
}

void transaction_attempt::fail_body(const std::string& reason) {
  if (!first_error_) first_error_ = internal_error(reason);
}

caf::expected<caf::message> transaction_attempt::begin_call(const caf::actor& key, caf::message content) {
  if (!is_in_body_) return internal_error("the transaction's attempt has ended");
  try {
    const auto address = address_of_key(key);
    if (!participants_.contains(address))
      throw std::invalid_argument{address.service + '/' + address.key +
                                  " is not one of the transaction's keys; list it in transact()"};
    ++participants_.at(address).calls;
  } catch (const std::invalid_argument& problem) {
    fail_body(problem.what());
  }
  if (first_error_) return first_error_;
  ++calls_in_flight_;
  auto call =
      caf::make_message(lock_request{.step = lock_step::call, .attempt = id_, .content = std::move(content)});
  if (!consensus::crash_policy::is_suspect(plan_->crashes)) return call;
  return caf::make_message(consensus::dead_letters::suspect_call{id_.number, std::move(call)});
}

void transaction_attempt::end_call(const caf::error& error) {
  --calls_in_flight_;
  if (consensus::is_node_loss(error)) has_lost_node_ = true;
  if (!first_error_) first_error_ = error;
}

void transaction_attempt::add_to_outbox(const std::function<outgoing(caf::actor_system&)>& make_entry) {
  if (!is_in_body_) return;  // A branch of a failed attempt may still be running.
  if (!arbiter_) return fail_body("a read-only transaction cannot send messages or submit jobs");
  try {
    const auto& entry = outbox_.emplace_back(make_entry(context_.self->home_system()));
    if (entry.kind == outgoing_kind::job && !plan_->names.own_state(entry.service))
      fail_body("a job cannot be submitted; add durable_jobs() to the application's parts");
  } catch (const std::exception& problem) {
    fail_body(problem.what());
  }
}

caf::error transaction_attempt::check_result(const packed& answer) const {
  if (calls_in_flight_ > 0) return internal_error("the transaction's body has ended before all of its calls");
  if (!arbiter_) return {};
  const auto too_large = [](const std::string& subject, std::size_t bytes, std::size_t limit) {
    return invalid_transaction("the transaction's " + subject + ' ' + std::to_string(bytes) +
                               " bytes; expected at most " + std::to_string(limit));
  };
  auto bytes = with_schema(answer).size();
  if (bytes > plan_->answer_bytes_max) return too_large("result takes", bytes, plan_->answer_bytes_max);
  for (const auto& entry : outbox_) bytes += entry.size();
  if (bytes > decision_bytes_max)
    return too_large("result, messages and jobs take", bytes, decision_bytes_max);
  return {};
}

void transaction_attempt::finish_body(caf::expected<packed> result) {
  is_in_body_ = false;
  step_began_ = context_.self->clock().now();
  // The body may replace the rejection of a handler with its own, but it cannot undo any failure.
  auto error = first_error_;
  if (!result && (!error || (is_refusal(error) && is_refusal(result.error())))) error = result.error();
  if (!error) error = check_result(*result);
  if (error && !is_refusal(error)) return abort(error);
  // A workflow can wait until a deploy has reached the key's node.
  if (plan_->announce && (error == caf::sec::unexpected_message || error == caf::sec::unknown_type))
    return abort(error);
  if (!error && arbiter_) return decide(result);
  // Each answer has proved that its key was still held, so all reads are from the moment of the last
  // `acquire`.
  release_keys();
  if (error) result = error;
  if (!arbiter_) return finish(std::move(result));
  outbox_.clear();
  if (const auto text = error_sentence(error); text.size() > rejection_text_bytes_max) {
    const auto beginning = text.substr(0, rejection_text_bytes_max);
    result = is_internal_error(error) ? internal_error(beginning) : invalid_transaction(beginning);
  }
  decide(result);
}

void transaction_attempt::decide(const caf::expected<packed>& outcome) {
  proposal_ = {id_.token, id_.number, bool{outcome}, keys_hash_};
  if (outcome) {
    proposal_.outcome = with_schema(*outcome);
  } else {
    proposal_.outcome =
        consensus::keys::pack_other_answer(context_.self->home_system(), caf::make_message(outcome.error()));
    participants_.clear();
    attempt_context_ = context_;
  }
  if (plan_->announce) outbox_.push_back(plan_->announce(outcome));
  if (writer_) return try_one_phase();
  prepare();
}

void transaction_attempt::try_one_phase() {
  one_phase_plan commit{
      writer_,
      group_,
      id_,
      {},
      arbiter_,
      {id_.number, consensus::whole_ms(plan_->options.attempt_timeout), pack(proposal_), outbox_},
      attempt_context_.deadline};
  for (const auto& [address, entry] : participants_)
    commit.keys.push_back({entry.handle, address.service, entry.calls});
  for (auto& entry : commit.name.outbox) entry.trace = context_.trace.traceparent();
  commit_in_one_phase(context_, std::move(commit),
                      [this, self = shared_from_this()](const caf::expected<one_phase_result>& result) {
                        if (!result) return finish(result.error());
                        end_step(attempt_limit::step::propose);
                        if (result->decided) return accept(*result->decided);
                        has_offers_ = true;
                        std::erase_if(participants_, [&](const auto& entry) {
                          return std::ranges::contains(result->released, entry.second.handle);
                        });
                        open_at_arbiter([this] { prepare(); });
                      });
}

// -- two-phase commit

void transaction_attempt::prepare() {
  if (participants_.empty()) return propose();
  std::vector<later<bool>> requests;
  for (const auto& [address, entry] : participants_)
    requests.push_back(
        ask<bool>(entry.handle, duration::max(),
                  lock_request{.step = lock_step::prepare, .attempt = id_, .calls = entry.calls})
            .reads_only());
  const auto on_prepared = [this,
                            self = shared_from_this()](const caf::expected<std::vector<bool>>& changes) {
    if (!changes) return abort(changes.error());
    end_step(attempt_limit::step::prepare);
    std::size_t index = 0;
    for (const auto& [address, entry] : participants_)
      if ((*changes)[index++])
        outbox_.insert(
            outbox_.begin(),
            {.kind = outgoing_kind::commit, .service = address.service, .key = address.key, .attempt = id_});
    propose();
  };
  when_all(std::move(requests)).start(attempt_context_, on_prepared);
}

void transaction_attempt::propose() {
  proposal_.token = id_.token;
  consensus::arbitration::propose request{std::move(proposal_)};
  for (auto& entry : outbox_) request.outbox.push_back({std::move(entry)});
  ask(arbiter_, duration::max(), std::move(request))
      .start(context_, [this, self = shared_from_this()](const caf::expected<decision>& decided) {
        // The attempt may have committed, so its keys must stay prepared. They will ask the arbiter.
        if (!decided && outcome_of(decided.error()) == request_outcome::unknown)
          return finish(decided.error());
        if (!decided) return abort(decided.error());
        if (!decided->is_made()) return abort(caf::make_error(service_error::expired));
        end_step(attempt_limit::step::propose);
        if (!decided->is_by(id_)) release_keys();
        accept(*decided);
      });
}

void transaction_attempt::accept(const decision& decided) {
  if (decided.keys_hash != keys_hash_)
    return finish(invalid_transaction("the name \"" + id_.name +
                                      "\" was already used for a transaction with other keys"));
  if (decided.is_committed) return finish(without_schema(decided.outcome));
  finish(consensus::keys::replay_answer(context_.self->home_system(), decided.outcome).get_as<caf::error>(0));
}

void transaction_attempt::abort(const caf::error& cause) {
  release_keys();
  if (is_shed(cause)) return finish(cause);
  finish(
      caf::make_error(service_error::not_handled, "the transaction was aborted: " + error_sentence(cause)));
}

void transaction_attempt::release_keys() {
  for (auto& [address, entry] : participants_)
    if (std::exchange(entry.may_be_locked, false))
      caf::anon_send(entry.handle, lock_request{has_offers_ ? lock_step::withdraw : lock_step::abort, id_});
}

void transaction_attempt::finish(caf::expected<packed> result) {
  permit_.reset();
  std::exchange(callback_, nullptr)(std::move(result));
}

}  // namespace bulwark::detail
