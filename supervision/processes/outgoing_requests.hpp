// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <map>
#include <mutex>
#include <optional>

#include "bulwark/actors/ask.hpp"
#include "bulwark/supervision/services.hpp"
#include "process_channel.hpp"

namespace bulwark::child_processes {

/// Sends the messages of a process to their receivers, in the name of its actor. Answers bypass that actor's
/// mailbox, because a handler of the process may be blocking for one. Each request gets exactly one answer.
class outgoing_requests {
 public:
  outgoing_requests(service_actor& self, process_channel& channel, std::optional<services> names)
      : self_{self}, channel_{channel}, names_{std::move(names)} {}

  /// Only the actor may call this function. The others are thread-safe.
  void send(process_frame frame);
  void on_answer(caf::message_id request, caf::message content);
  void expire(instant now);
  [[nodiscard]] bool empty() const;

 private:
  struct entry {
    std::uint64_t id_in_process;
    instant deadline;
    std::unique_ptr<bulwark::detail::open_request> tracking;
  };

  [[nodiscard]] caf::expected<caf::actor> receiver_of(const process_frame& frame) const;
  void answer(std::uint64_t id_in_process, caf::message content);

  service_actor& self_;
  process_channel& channel_;
  const std::optional<services> names_;
  mutable std::mutex mutex_;
  std::map<caf::message_id, entry> open_;
  instant next_expiry_{};
};

}  // namespace bulwark::child_processes
