// SPDX-License-Identifier: BSD-3-Clause
#include "isolated_host.hpp"

#include <sys/epoll.h>
#include <unistd.h>

#include <cstdio>
#include <thread>

#include "bulwark/actors/errno_error.hpp"
#include "bulwark/actors/handling_scope.hpp"
#include "bulwark/actors/process_messages.hpp"
#include "crashes/crash_handler.hpp"

namespace bulwark::child_processes {

isolated_host::isolated_host(caf::actor_system& system, parent_link& link)
    : link_{link}, parent_{make_relay(system, [this](letter answer) { send_answer(std::move(answer)); })} {}

/// The thread that reads a message also runs its handler. A second thread wakes only if more arrives
/// meanwhile, such as a cancellation or the answer for which the handler blocks.
void isolated_host::serve(const caf::actor& actor, void (*set_cluster_version)(std::uint32_t)) {
  const int events = ::epoll_create1(EPOLL_CLOEXEC);
  const auto await_input = [&](int operation) {
    epoll_event wanted{.events = EPOLLIN | EPOLLONESHOT, .data = {}};
    if (::epoll_ctl(events, operation, link_.socket(), &wanted) != 0)
      throw_errno("cannot wait for the parent");
  };
  const auto take_turns = [&] {
    for (epoll_event ready{};;) {
      if (::epoll_wait(events, &ready, 1, -1) != 1) {
        if (errno == EINTR) continue;
        throw_errno("cannot wait for the parent");
      }
      std::unique_lock guard{receive_mutex_};
      if (!link_.read_frames()) return ask_to_stop(actor);
      const auto turn = receive(actor, set_cluster_version);
      guard.unlock();
      await_input(EPOLL_CTL_MOD);
      if (turn) turn();
    }
  };
  await_input(EPOLL_CTL_ADD);
  std::thread{take_turns}.detach();
  take_turns();
  for (;;) ::pause();
}

std::function<void()> isolated_host::receive(const caf::actor& actor,
                                             void (*set_cluster_version)(std::uint32_t)) {
  std::function<void()> turn;
  while (auto frame = link_.next_frame()) {
    if (set_cluster_version) set_cluster_version(frame->cluster_version);
    if (frame->kind != frame_kind::message) {
      control(*frame);
    } else if (auto next = deliver(actor, std::move(*frame))) {
      turn = std::move(next);
    }
  }
  return turn;
}

void isolated_host::report(frame_kind kind, std::uint64_t id, const caf::error& reason) {
  if (const auto problem = link_.send({kind, id, reason ? caf::make_message(reason) : caf::message{}}))
    link_.notify({kind, id, caf::make_message(problem)});
}

void isolated_host::exit_with(const caf::error& reason) {
  std::fflush(nullptr);
  report(frame_kind::exited, 0, reason);
  ::_exit(0);
}

/// Even a one-way message becomes a request, because only requests have an ID.
std::function<void()> isolated_host::deliver(const caf::actor& actor, process_frame frame) {
  if (frame.is_unreadable) {
    link_.notify({frame_kind::answer, frame.id, std::move(frame.content)});
    link_.notify({frame_kind::turn_ended, frame.id});
    return {};
  }
  const auto request = caf::make_message_id(frame.id);
  const auto deadline =
      frame.timeout > duration::zero() ? std::chrono::steady_clock::now() + frame.timeout : instant::max();
  auto context = std::make_shared<const request_context>(
      request_context{.deadline = deadline, .asker = parent_.address(), .trace = frame.trace});
  {
    const std::lock_guard guard{mutex_};
    messages_.emplace(frame.id,
                      open_message{frame.is_request, {parent_.address(), request, std::move(context)}});
  }
  return bulwark::detail::post_for_this_thread(
      actor, {caf::actor_cast<caf::strong_actor_ptr>(parent_), request, std::move(frame.content)});
}

void isolated_host::control(const process_frame& frame) {
  std::unique_lock guard{mutex_};
  if (frame.kind == frame_kind::report_stack) {
    if (busy_thread_) crashes::record_stack_and_die(*busy_thread_);
  } else if (frame.kind == frame_kind::resume) {
    for (auto& [id, message] : messages_)
      if (message.progress == phase::queued) message.progress = phase::withdrawn;
    has_failed_ = false;
    resumed_.notify_one();
  } else if (const auto found = messages_.find(frame.id); found != messages_.end()) {
    auto cancellation = found->second.cancellation;
    if (frame.kind == frame_kind::forget) messages_.erase(found);
    guard.unlock();
    cancellation.request_stop();
  }
}

void isolated_host::send_answer(letter answer) {
  if (!answer.id.is_response()) return;
  const auto id = answer.id.request_id().integer_value();
  std::unique_lock guard{mutex_};
  const auto message = messages_.extract(id);
  const auto send = id == current_id_ && busy_thread_ == ::pthread_self() ? &parent_link::send_with_next
                                                                          : &parent_link::send;
  guard.unlock();
  // An actor that exits rejects its queued message, but the parent gives that to the successor.
  if (!message || !message.mapped().needs_answer || message.mapped().progress != phase::begun) return;
  if (const auto problem = (link_.*send)({frame_kind::answer, id, std::move(answer.content)}))
    link_.notify({frame_kind::answer, id, lost_answer(problem)});
}

std::optional<std::uint64_t> isolated_host::begin_turn(const caf::mailbox_element& element) {
  const std::lock_guard guard{mutex_};
  const bool is_from_parent = element.sender.get() == parent_->ctrl();
  const auto found =
      is_from_parent ? messages_.find(element.mid.request_id().integer_value()) : messages_.end();
  if (found != messages_.end() && found->second.progress == phase::withdrawn) {
    messages_.erase(found);
    return std::nullopt;
  }
  busy_thread_ = ::pthread_self();
  // A message that the actor has skipped comes again.
  if (found == messages_.end() || std::exchange(found->second.progress, phase::begun) == phase::begun)
    return 0;
  current_id_ = found->first;
  return current_id_;
}

caf::invoke_message_result isolated_host::run_turn(
    service_actor& self, caf::mailbox_element& element,
    const std::function<caf::invoke_message_result()>& consume) {
  const auto id = begin_turn(element);
  if (!id) return caf::invoke_message_result::dropped;
  if (*id == 0) link_.notify({frame_kind::turn_began});
  auto result = caf::invoke_message_result::consumed;
  caf::error exception;
  try {
    result = consume();
  } catch (...) {
    exception = error_of_exception(std::current_exception());
  }
  std::unique_lock guard{mutex_};
  busy_thread_.reset();
  current_id_ = 0;
  if (const auto found = messages_.find(*id);
      found != messages_.end() && (exception || !found->second.needs_answer))
    messages_.erase(found);
  has_failed_ = bool{exception};
  guard.unlock();
  if (exception) {
    // The parent applies the failure rules, and either kills this process or lets it resume.
    report(frame_kind::turn_failed, *id, exception);
    guard.lock();
    resumed_.wait(guard, [this] { return !has_failed_; });
  } else if (!self.getf(caf::abstract_actor::is_shutting_down_flag)) {
    link_.notify({frame_kind::turn_ended, *id});
  }
  return result;
}

caf::behavior isolated_host::run_start(service_actor& self, const std::function<caf::behavior()>& make) {
  self.handler_watch().allow_blocking();
  self.attach_functor([this](const caf::error& reason) { exit_with(reason); });
  handling_scope::add_signal_stack();
  try {
    auto behaviour = make();
    if (!self.getf(caf::abstract_actor::is_shutting_down_flag)) link_.notify({frame_kind::ready});
    return behaviour;
  } catch (...) {
    exit_with(error_of_exception(std::current_exception()));
  }
}

std::stop_token isolated_host::cancellation_of(caf::message_id request) {
  const std::lock_guard guard{mutex_};
  const auto found = messages_.find(request.request_id().integer_value());
  return found == messages_.end() ? std::stop_token{} : found->second.cancellation.get_token();
}

}  // namespace bulwark::child_processes
