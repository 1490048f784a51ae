// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <pthread.h>

#include <condition_variable>
#include <stop_token>

#include "bulwark/actors/request_context.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "parent_link.hpp"

namespace bulwark::child_processes {

/// Within an isolated process, gives the parent's messages to the actor, and reports its turns and answers.
class isolated_host {
 public:
  isolated_host(caf::actor_system& system, parent_link& link);

  /// The main thread runs this. The process exits with the actor.
  [[noreturn]] void serve(const caf::actor& actor, void (*set_cluster_version)(std::uint32_t));
  [[noreturn]] void exit_with(const caf::error& reason);

  // The actor calls these.
  caf::behavior run_start(service_actor& self, const std::function<caf::behavior()>& make);
  caf::invoke_message_result run_turn(service_actor& self, caf::mailbox_element& element,
                                      const std::function<caf::invoke_message_result()>& consume);
  [[nodiscard]] std::stop_token cancellation_of(caf::message_id request);

 private:
  enum class phase : std::uint8_t { queued, withdrawn, begun };
  struct open_message {
    bool needs_answer;
    request_context_registration registration;
    phase progress = phase::queued;
    std::stop_source cancellation{};
  };

  /// These two return the turn of the actor, if the calling thread must run it.
  std::function<void()> receive(const caf::actor& actor, void (*set_cluster_version)(std::uint32_t));
  std::function<void()> deliver(const caf::actor& actor, process_frame frame);
  void control(const process_frame& frame);
  void send_answer(letter answer);
  /// If the reason cannot be sent, the parent learns why not.
  void report(frame_kind kind, std::uint64_t id, const caf::error& reason);
  /// Returns the ID of the parent's message, 0 for any other, or nothing if the message must be dropped.
  std::optional<std::uint64_t> begin_turn(const caf::mailbox_element& element);

  parent_link& link_;
  const caf::actor parent_;  ///< The actor sees this as the sender of all messages.
  std::mutex receive_mutex_;
  std::mutex mutex_;
  std::condition_variable resumed_;
  bool has_failed_ = false;
  std::optional<pthread_t> busy_thread_;
  std::uint64_t current_id_ = 0;  ///< The message whose handler is running, or 0.
  std::map<std::uint64_t, open_message> messages_;
};

}  // namespace bulwark::child_processes
