// SPDX-License-Identifier: BSD-3-Clause
#include "supervisor_actor.hpp"

#include <algorithm>
#include <iterator>
#include <utility>

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/child_end.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/short_turn.hpp"
#include "bulwark/actors/stable_ref.hpp"

namespace bulwark {

namespace {

constexpr std::size_t effects_kept = 8;  ///< room for those of a restart

const supervisor_actor* as_supervisor(const caf::actor& handle) {
  return actor_as<const supervisor_actor>(handle);
}

std::string path_below(const caf::actor& parent, const std::string& name) {
  const auto* above = as_supervisor(parent);
  if (!above) return {};  // also the root of a tree that reports to somebody else
  return above->path().empty() ? name : above->path() + '/' + name;
}

event_sink sink_of(const supervisor_options& options) {
  if (options.sink) return options.sink;
  const auto* parent = as_supervisor(options.parent);
  return parent ? parent->sink() : event_sink{};
}

std::shared_ptr<event_feed> feed_of(const supervisor_options& options) {
  const auto* parent = as_supervisor(options.parent);
  return parent ? parent->feed() : std::make_shared<event_feed>();
}

std::shared_ptr<shared_rate> rate_of(const supervisor_options& options) {
  if (const auto* parent = as_supervisor(options.parent)) return parent->rate();
  return options.restart_rate ? std::make_shared<shared_rate>(*options.restart_rate) : nullptr;
}

std::shared_ptr<const mandate> mandate_above(const supervisor_options& options) {
  const auto* parent = as_supervisor(options.parent);
  return parent ? parent->own_mandate() : nullptr;
}

std::shared_ptr<mandate> sole_of(const supervisor_options& options, std::shared_ptr<mandate> own) {
  const auto* parent = as_supervisor(options.parent);
  return parent ? parent->sole() : std::move(own);
}

bool retries_below(const supervisor_options& options) {
  const auto* parent = as_supervisor(options.parent);
  return options.flags.retry_first_starts.value_or(parent && parent->retries_first_starts());
}

supervisor_flags with_retries(supervisor_flags flags, bool as_above) {
  if (!flags.retry_first_starts) flags.retry_first_starts = as_above;
  return flags;
}

std::function<instant(instant)> token_source_of(const std::shared_ptr<shared_rate>& rate) {
  if (!rate) return {};
  return [rate](instant now) { return rate->reserve(now); };
}

std::vector<child_spec> specs_of(const std::vector<child>& children) {
  std::vector<child_spec> specs;
  for (const auto& one : children) specs.push_back(one.spec);
  return specs;
}

}  // namespace

std::string supervisor_path(const caf::actor& supervisor) {
  const auto* found = as_supervisor(supervisor);
  return found ? found->path() : std::string{};
}

supervisor_actor::supervisor_actor(caf::actor_config& config, supervisor_options options,
                                   std::shared_ptr<mandate> sole)
    : system_actor{config},
      name_{options.name},
      path_{path_below(options.parent, options.name)},
      sink_{sink_of(options)},
      feed_{feed_of(options)},
      rate_{rate_of(options)},
      mandate_{std::make_shared<mandate>(mandate_above(options))},
      sole_{sole_of(options, std::move(sole))},
      is_root_{as_supervisor(options.parent) == nullptr},
      retries_first_starts_{retries_below(options)},
      parent_{caf::actor_cast<caf::actor_addr>(options.parent)},
      plan_{with_retries(options.flags, retries_first_starts_), specs_of(options.children), options.seed,
            token_source_of(rate_)},
      started_at_{now()} {
  for (auto& one : options.children) {
    auto shared = std::make_shared<const child>(std::move(one));
    if (options.flags.strategy == restart_strategy::simple_one_for_one)
      template_ = std::move(shared);
    else
      members_.emplace(shared->spec.id, member{shared, shared->ref, parent_ ? shared : nullptr});
  }
}

caf::behavior supervisor_actor::make_behavior() {
  set_down_handler([this](caf::down_msg& down) { on_down(down); });
  set_exit_handler([this](caf::exit_msg& message) { on_exit_message(message); });
  if (parent_) monitor(parent_);
  take(plan::start_all{});
  caf::message_handler own{
      [this](child_ready) { on_ready(); },
      [this](const failure_passed_over& what) {
        take(plan::child_resumed{
            what.id, what.generation, {exit_kind::failure, what.text, what.category, what.code}});
      },
      [this](const supervisor_tick& tick) {
        if (tick.number != timer_number_) return;  // another one was set since
        timer_.reset();
        take(plan::tick{});
      },
      [this](const handler_blocked& news) { on_blocked(news); },
      [this](const orphans_left& left) { on_orphans(left); },
      [this](const orphans_go_to& order) { heir_ = order.heir.address(); },
      [this](const get_tree& question) { return answer_tree(question); },
      [this](const kill_child& order) { return answer_kill(order); },
  };
  return own.or_else(orders());
}

/// Runs when the actor ends in whatever way. After an orderly end no child is left; after a kill they have to
/// go as well, and at once, since their successors may come at any time.
void supervisor_actor::on_exit() {
  mandate_->revoke();
  leave_orphans();
  for (auto& [id, one] : members_) {
    if (sole_ && one.current) sole_->revoke();  // it may be busy yet when its successor comes
    hold_reference(one);
    kill_now(one.current);
    // Nobody will start this tree again, nor its like the children of a pool. The successor of this
    // supervisor has what this one began with; anything else is down until somebody orders it again.
    if (!parent_ || template_)
      let_go(one, id, true);
    else if (!one.initial || one.initial->ref != one.ref)
      let_go(one, id, false);
    stop_warning(one);
    abandon_current(one, id);  // nobody sees whether it ends
  }
  members_.clear();
  incarnations_.clear();
  orphans_.clear();
  stop_requests_.clear();
  if (is_root_) feed_->close();
}

std::string supervisor_actor::path_of(const std::string& id) const {
  return path_.empty() ? id : path_ + '/' + id;
}

[[gnu::hot]] instant supervisor_actor::now() const { return home_system().clock().now(); }

/// Steps the plan. What happens while its effects are performed waits for its turn.
[[gnu::hot]] void supervisor_actor::take(plan::event event) {
  if (stepping_) return events_.push_back(std::move(event));
  step(event);
  settle_events();
}

[[gnu::hot]] void supervisor_actor::step(const plan::event& event) {
  const short_turn scope;
  stepping_ = true;
  plan_.step(event, now(), effects_);
  for (const auto& effect : effects_) std::visit([this](const auto& what) { perform(what); }, effect);
  effects_.clear();
  if (effects_.capacity() > effects_kept) effects_.shrink_to_fit();
}

[[gnu::hot]] void supervisor_actor::settle_events() {
  for (; !events_.empty(); events_.pop_front()) step(events_.front());
  stepping_ = false;
  set_timer();
}

/// The effects of an order that did not come as an event.
void supervisor_actor::perform_all(const std::vector<plan::effect>& effects) {
  stepping_ = true;
  for (const auto& effect : effects) std::visit([this](const auto& what) { perform(what); }, effect);
  settle_events();
}

[[gnu::hot]] void supervisor_actor::set_timer() {
  const auto due = plan_.next_wakeup();
  if (!due || (timer_ && *timer_ <= *due)) return;  // one that comes too early does no harm
  timer_ = due;
  scheduled_send(this, *due, supervisor_tick{++timer_number_});
}

// -- what happens to it ---------------------------------------------------------------------------

/// Of its parent or of an orphan.
void supervisor_actor::on_down(const caf::down_msg& down) {
  if (parent_ && down.source == parent_) {
    last_words_ = shutdown_reason("the parent supervisor exited");
    return take(plan::stop_all{});
  }
  if (const auto orphan = orphans_.extract(down.source)) take(plan::orphan_ended{std::move(orphan.mapped())});
}

[[gnu::hot]] void supervisor_actor::on_end(const caf::down_msg& down) {
  auto ended = take_incarnation(down.source);
  if (!ended) return;
  // One of another process may live on.
  if (sole_ && down.reason == caf::exit_reason::remote_link_unreachable) sole_->revoke();
  if (auto* one = find_member(ended->id); one && one->generation == ended->generation) {
    report_quarantine(*one, ended->id, down.reason);
    hold_reference(*one);
    one->take_current();
  }
  take(plan::child_exited{std::move(ended->id), ended->generation, describe_exit(down.reason)});
}

/// Takes the ends of children. The exit_msg of one that is linked is no order to stop: its down_msg says what
/// happened. It is taken here, as an exit handler does not see a kill.
[[gnu::hot]] bool supervisor_actor::takes(caf::mailbox_element& element) {
  if (const auto* down = end_told_by(element)) {
    on_end(*down);
    return true;
  }
  if (!is_exit(std::as_const(element).content())) return false;
  const auto source = element.content().get_as<caf::exit_msg>(0).source;
  const auto found = incarnations_.find(source);
  if (found == incarnations_.end()) return false;
  unlink_from(source);
  if (found->second.has_ended) incarnations_.erase(found);
  return true;
}

void supervisor_actor::on_exit_message(const caf::exit_msg& message) {
  if (!message.reason) return;
  last_words_ = message.reason;
  take(plan::stop_all{});
}

void supervisor_actor::on_ready() {
  const auto found = incarnations_.find(caf::actor_cast<caf::actor_addr>(current_sender()));
  if (found != incarnations_.end()) take(plan::child_ready{found->second.id, found->second.generation});
}

// -- what the plan wants --------------------------------------------------------------------------

void supervisor_actor::perform(const plan::stop_child& effect) {
  auto& one = members_.at(effect.id);
  hold_reference(one);  // what comes from now on is for its successor
  if (!effect.within || one.what->spec.type != child_type::supervisor) return ask_to_stop(one.current);
  const auto left = std::chrono::duration_cast<std::chrono::milliseconds>(*effect.within);
  request(one.current, caf::infinite,
          stop_tree{static_cast<std::uint32_t>(std::max<std::int64_t>(1, left.count()))})
      .then(
          [this](stop_report& below) { std::ranges::move(below.abandoned, std::back_inserter(abandoned_)); },
          [this, id = effect.id](const caf::error&) {
            // It has ended, or is no supervisor of ours and understands what any actor does.
            if (const auto at = members_.find(id); at != members_.end()) ask_to_stop(at->second.current);
          });
}

void supervisor_actor::perform(const plan::kill_child& effect) {
  auto& one = members_.at(effect.id);
  hold_reference(one);
  kill_now(one.current);
}

void supervisor_actor::perform(const plan::check_progress& effect) {
  if (auto* seen = members_.at(effect.id).service)
    events_.emplace_back(plan::progress_seen{effect.id, effect.generation, seen->progress(),
                                             seen->handler_watch().busy_for()});
}

void supervisor_actor::perform(const plan::child_gone& effect) {
  const auto at = members_.find(effect.id);
  if (at == members_.end()) return;
  answer_started(at->second, effect.id);
  if (effect.dropped || !at->second.given_up) stop_warning(at->second);
  let_go(at->second, effect.id, effect.dropped && is_over(at->second));
  if (effect.dropped) members_.erase(at);
}

[[gnu::hot]] void supervisor_actor::perform(const plan::publish& effect) {
  if (auto* one = find_member(effect.what.path)) {
    if (effect.what.kind == event_kind::ready) bind_reference(*one, effect.what.path);
    judge(*one, effect.what);
    answer_orders(*one, effect.what);
  }
  if (!sink_ && !feed_->is_wanted()) return;
  auto event = effect.what;
  event.path = event.path.empty() ? path_ : path_of(event.path);
  tell(event);
}

void supervisor_actor::perform(const plan::all_ready&) {
  if (const auto parent = caf::actor_cast<caf::actor>(parent_)) send(parent, child_ready{});
}

void supervisor_actor::perform(const plan::gave_up& effect) {
  report_abandoned();
  quit(plan_.flags().gives_up_quietly ? shutdown_reason(effect.reason)
                                      : caf::error{supervision_error::gave_up, effect.reason});
}

void supervisor_actor::perform(const plan::stopped& effect) {
  report_abandoned();
  quit(effect.reason.empty() ? last_words_ : shutdown_reason(effect.reason));
}

}  // namespace bulwark
