// SPDX-License-Identifier: BSD-3-Clause
#include "process_actor.hpp"

#include "bulwark/actors/child_name.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/process_messages.hpp"
#include "bulwark/actors/short_turn.hpp"
#include "descriptor_watch.hpp"
#include "incoming_requests.hpp"
#include "outgoing_requests.hpp"

namespace bulwark::child_processes {

/// Makes an actor look after its process.
struct process_wakeup {
  bool is_tick = false;
};

}  // namespace bulwark::child_processes

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::child_processes::process_wakeup)

namespace bulwark::child_processes {

namespace {

using namespace std::chrono_literals;

constexpr duration idle_check_period = 250ms;
constexpr duration slow_start_time = 5s;
constexpr duration early_exit_time = 1s;
constexpr std::uint32_t early_exits_tolerated = 2;
/// If more processes die while they read a message, that message is the cause.
constexpr std::uint32_t unread_exits_tolerated = 2;
/// A request without a deadline is not kept forever.
constexpr duration answer_time_max = 1h;

/// Other threads use a connection for answers and kills, so it is shared.
struct process_connection {
  process_connection(service_actor& self, const std::string& id, const process_definition& definition)
      : channel{id, definition.source->take(), definition.make_protocol(self.home_system()),
                definition.limits},
        incoming{self, channel},
        outgoing{self, channel, definition.names} {}

  process_channel channel;
  incoming_requests incoming;
  outgoing_requests outgoing;
};

class process_actor final : public service_actor {
 public:
  process_actor(caf::actor_config& config, std::shared_ptr<process_child_state> state, caf::actor supervisor)
      : service_actor{config}, state_{std::move(state)}, supervisor_{std::move(supervisor)} {
    state_->current = id();
    handler_watch().allow_blocking();
  }

  const char* name() const override { return "bulwark.process"; }

  caf::behavior make_behavior() override {
    set_default_handler(caf::skip);  // A message waits while there is no process.
    if (state_->early_exits > 1) {
      delayed_send(this, delay_after(state_->early_exits - 1, {}, 0.5), process_wakeup{});
    } else {
      wake_up();
    }
    return {[](const process_wakeup&) {}};  // It only keeps the actor alive; takes() handles all messages.
  }

  using service_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr element, actor_host host) override {
    const auto& content = std::as_const(*element).content();
    if (is_exit(content) && content.get_as<caf::exit_msg>(0).reason == caf::exit_reason::kill) {
      is_killed_ = true;
      if (const auto connection = shared_connection_.load()) connection->channel.kill();
    } else if (content.match_elements<process_wakeup>()) {
      // As a response, it is neither carried over to the successor nor blamed for a failure.
      element->mid = caf::make_message_id(1).response_id();
    } else if (element->mid.is_response() && !is_mail(*element)) {
      if (const auto connection = shared_connection_.load())
        connection->outgoing.on_answer(element->mid, take_content(*element));
      if (is_virtual_) {
        awaits_reaction_ = true;
        wake_up();
      }
      return;
    }
    service_actor::enqueue(std::move(element), host);
  }

  caf::invoke_message_result consume(caf::mailbox_element& element) override {
    current_element_ = &element;  // CAF answers it after an exception, but only its own dispatch sets it.
    const auto result = service_actor::consume(element);
    // If the exception has not come this far, a failure rule has resumed the actor.
    if (std::exchange(has_rethrown_, false)) {
      connection_->channel.notify({frame_kind::resume});
      report(availability::ready);
    }
    if (connection_ && result != caf::invoke_message_result::skipped) plan_next_wakeup();
    return result;
  }

  bool cleanup(caf::error&& reason, actor_host host) override {
    watch_.reset();
    shared_connection_.store(nullptr);
    const auto connection = std::exchange(connection_, nullptr);
    if (connection) connection->channel.reap();  // Its successor must not run beside it.
    if (state_) {
      const bool is_early =
          !has_begun_message_ && (!ready_at_ || clock().now() - *ready_at_ < early_exit_time);
      state_->early_exits = is_early && !is_killed_ ? state_->early_exits + 1 : 0;
      report(state_->early_exits > early_exits_tolerated ? availability::cannot_start
                                                         : availability::restarting);
    }
    state_.reset();
    supervisor_ = {};
    const bool result = service_actor::cleanup(std::move(reason), host);
    if (connection)
      connection->incoming.fail_all(crash_ ? error_of_exception(crash_)
                                           : caf::make_error(caf::sec::request_receiver_down));
    return result;
  }

 private:
  void wake_up() { caf::anon_send(caf::actor_cast<caf::actor>(this), process_wakeup{}); }

  void report(availability state) const {
    if (state_->current == id()) state_->definition.on_availability(state);
  }

  void start() try {
    const auto& definition = state_->definition;
    connection_ = std::make_shared<process_connection>(*this, child_id_, definition);
    shared_connection_.store(connection_);
    auto& channel = connection_->channel;
    if (is_killed_) channel.kill();
    channel.notify({.kind = frame_kind::start, .text = definition.start_data, .key = child_id_});
    await_ready();
    if (has_ended()) return exit_with_process();
    if (!is_virtual_)
      watch_.emplace(channel.events(), [weak = address()] {
        if (const auto self = caf::actor_cast<caf::actor>(weak)) caf::anon_send(self, process_wakeup{});
      });
    ready_at_ = clock().now();
    report(availability::ready);
    send(std::exchange(supervisor_, {}), child_ready{});
    definition.source->start_spare();
  } catch (...) {
    quit(error_of_exception(std::current_exception()));  // A failure rule must not resume a failed start.
  }

  void await_ready() {
    const auto subject = std::string{slow_start_subject} + std::to_string(id());
    // After a failed start, the supervisor's warning has the cause.
    auto slow_from = state_->early_exits == 0 ? clock().now() + slow_start_time : instant::max();
    while (!connection_->channel.is_ready() && !has_ended()) {
      receive(process_channel::check_period);
      if (clock().now() < slow_from) continue;
      slow_from = instant::max();
      const auto text = "the process " + label() + " is not ready yet; its start_timeout is " +
                        std::to_string(state_->definition.limits.start_timeout / 1s) + " s";
      process_warnings().warn({subject, warning_level::note, text});
      complain("slow start of " + child_id_, text);
    }
    process_warnings().clear(subject);
  }

  void stop_process() {
    const long_stretch waits_for_process;
    connection_->channel.ask_to_exit();
    while (!has_ended() && !exception_) receive(process_channel::check_period);
  }

  bool takes(caf::mailbox_element& element) override {
    // After an urgent exit, CAF 0.17 still delivers one ordinary message.
    if (!state_ || getf(is_shutting_down_flag)) return false;
    const auto& content = std::as_const(element).content();
    if (content.match_elements<process_wakeup>()) {
      attend(content.get_as<process_wakeup>(0).is_tick);
      return true;
    }
    if (!connection_ || has_ended() || exception_) return false;
    if (is_exit(content) &&
        describe_exit(content.get_as<caf::exit_msg>(0).reason).kind == exit_kind::shutdown)
      stop_process();
    return is_mail(element) && deliver(element);
  }

  /// Returns false if the message must wait for the next incarnation.
  bool deliver(caf::mailbox_element& element) {
    const long_stretch waits_for_process;
    if (watch_) watch_->set_armed(false);
    if (auto problem = send_to_process(element)) {
      if (!element.mid.is_request())
        complain("message for " + child_id_, label() + " has dropped a message: " + error_text(problem));
      refuse(element, std::move(problem), ctrl());
      return true;
    }
    auto& channel = connection_->channel;
    while (channel.is_handling_message() && !has_ended() && !exception_)
      receive(process_channel::check_period);
    if (channel.has_missed_message() ||
        (channel.has_left_message_unread() && ++state_->unread_exits <= unread_exits_tolerated)) {
      connection_->incoming.remove(last_id_);
      wake_up();
      return false;
    }
    has_begun_message_ = true;
    state_->unread_exits = 0;
    // Only an exception from this handler blames the message, as dead letters and failure rules require.
    const bool has_crashed = channel.is_handling_message() && note_crash();
    if (!has_crashed && failed_turn_ != last_id_) return true;
    if (element.mid.is_request() && !connection_->incoming.remove(last_id_)) element.mid.mark_as_answered();
    if (exception_) rethrow();
    pass_over_failures([](const exit_status&) { return false; });  // A dead process cannot resume.
    std::rethrow_exception(crash_);
  }

  caf::error send_to_process(const caf::mailbox_element& element) {
    process_frame frame{frame_kind::message, ++last_id_, copy_content(element),
                        element.sender && element.mid.is_request()};
    const auto context = errand_of(element.sender, element.mid);
    const auto deadline = context ? context->deadline : instant::max();
    if (context) frame.trace = context->trace;
    if (deadline != instant::max()) {
      frame.timeout = deadline - clock().now();
      if (frame.timeout <= duration::zero()) return service_error::expired;
    }
    if (connection_->incoming.is_full()) return service_error::overloaded;
    std::stop_token cancellation;
    if (const auto& convert = state_->definition.convert_request)
      frame.content = convert(frame.content, cancellation);
    if (cancellation.stop_requested()) return service_error::expired;
    const bool is_request = frame.is_request;
    if (auto problem = connection_->channel.send(std::move(frame))) return problem;
    if (is_request)
      connection_->incoming.add(last_id_, element,
                                deadline == instant::max() ? clock().now() + answer_time_max : deadline,
                                cancellation);
    return {};
  }

  /// Handles what the process does between messages. After one period, the mailbox gets its turn.
  void attend(bool is_tick) {
    const long_stretch waits_for_process;
    if (!connection_) return start();
    auto& is_pending = is_tick ? is_tick_pending_ : is_wakeup_pending_;
    is_pending = false;
    auto& channel = connection_->channel;
    // Virtual time must not run ahead of a process that works or waits for a timer of its own.
    if (std::exchange(awaits_reaction_, false)) {
      receive(100ms);
    } else {
      const bool waits = channel.is_busy() || (is_virtual_ && is_tick && !connection_->incoming.empty());
      receive(waits ? process_channel::check_period : 0ms);
    }
    if (is_tick) connection_->incoming.expire(clock().now());
    if (exception_) rethrow();
    if (has_ended()) exit_with_process();
  }

  void receive(std::chrono::milliseconds timeout) {
    for (auto& frame : connection_->channel.receive(timeout)) {
      const auto error =
          frame.content.match_elements<caf::error>() ? frame.content.get_as<caf::error>(0) : caf::error{};
      if (frame.kind == frame_kind::turn_failed && error) {
        exception_ = error;
        failed_turn_ = frame.id;
      } else if (frame.kind == frame_kind::exited) {
        exit_reason_ = error;
      } else if (frame.kind == frame_kind::answer) {
        const auto& convert = state_->definition.convert_answer;
        connection_->incoming.answer(frame.id, convert ? convert(frame.content) : std::move(frame.content));
      } else if (frame.kind == frame_kind::message) {
        connection_->outgoing.send(std::move(frame));
      }
    }
    connection_->outgoing.expire(clock().now());
  }

  void plan_next_wakeup() {
    if (getf(is_shutting_down_flag)) return;
    if (has_ended() || exception_ || connection_->channel.is_busy()) {
      if (!std::exchange(is_wakeup_pending_, true)) wake_up();
      return;
    }
    if (watch_) watch_->set_armed(true);
    const bool has_requests = !connection_->incoming.empty() || !connection_->outgoing.empty();
    const bool needs_ticks = has_requests || (state_->definition.limits.memory_max > 0 && !is_virtual_);
    if (needs_ticks && !std::exchange(is_tick_pending_, true))
      delayed_send(this, is_virtual_ ? duration{process_channel::check_period} : idle_check_period,
                   process_wakeup{true});
  }

  [[nodiscard]] bool has_ended() const { return exit_reason_ || connection_->channel.has_ended(); }

  /// Returns false if the actor of the process has quit, or if this one was killed.
  bool note_crash() {
    report(availability::restarting);
    if (exit_reason_ || is_killed_) return false;
    crash_ = std::make_exception_ptr(process_crashed{connection_->channel.explain_end()});
    return true;
  }

  void exit_with_process() {
    quit(note_crash() ? error_of_exception(crash_)
                      : exit_reason_.value_or(caf::make_error(caf::exit_reason::kill)));
  }

  [[noreturn]] void rethrow() {
    report(availability::restarting);
    has_rethrown_ = true;
    throw bulwark::detail::remote_exception{std::exchange(exception_, {})};
  }

  std::shared_ptr<process_child_state> state_;
  caf::actor supervisor_;
  const std::string child_id_{child_being_started};
  const bool is_virtual_ = has_virtual_time(home_system());

  std::shared_ptr<process_connection> connection_;
  std::atomic<std::shared_ptr<process_connection>> shared_connection_;
  std::optional<descriptor_watch> watch_;
  std::optional<instant> ready_at_;
  std::uint64_t last_id_ = 0;
  bool has_begun_message_ = false;
  bool is_wakeup_pending_ = false;
  bool is_tick_pending_ = false;
  bool awaits_reaction_ = false;  ///< In virtual time, the process has just been sent an answer.

  caf::error exception_;  ///< A handler of the process has thrown, and the process waits for the decision.
  std::uint64_t failed_turn_ = 0;
  bool has_rethrown_ = false;
  std::optional<caf::error> exit_reason_;
  std::exception_ptr crash_;
  std::atomic<bool> is_killed_{false};
};

}  // namespace

caf::actor spawn_process_actor(caf::actor_system& system, std::shared_ptr<process_child_state> state,
                               const caf::actor& supervisor) {
  return system.spawn<process_actor>(std::move(state), supervisor);
}

}  // namespace bulwark::child_processes
