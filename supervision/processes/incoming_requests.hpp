// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <stop_token>

#include "bulwark/actors/relay.hpp"
#include "process_channel.hpp"

namespace bulwark::child_processes {

/// Holds the requests that a process has been given and has not answered.
class incoming_requests {
 public:
  incoming_requests(caf::local_actor& self, process_channel& channel) : self_{self}, channel_{channel} {}

  void add(std::uint64_t id, const caf::mailbox_element& request, instant deadline,
           const std::stop_token& cancellation) {
    auto& added =
        open_.try_emplace(id, entry{caf::actor_cast<caf::actor>(request.sender), request.mid, deadline})
            .first->second;
    if (cancellation.stop_possible())
      added.on_cancel = std::make_unique<cancel_callback>(cancellation, [this, id] {
        channel_.notify({frame_kind::cancel, id});
      });
  }

  /// Returns false if the request has been answered.
  bool remove(std::uint64_t id) { return open_.erase(id) > 0; }

  void answer(std::uint64_t id, caf::message content) {
    if (const auto found = open_.extract(id))
      post_letter(found.mapped().requester,
                  {self_.ctrl(), found.mapped().request.response_id(), std::move(content)});
  }

  void fail_all(const caf::error& error) {
    while (!open_.empty()) answer(open_.begin()->first, caf::make_message(error));
  }

  /// The requester has given up, but a router on the way still waits for an answer.
  void expire(instant now) {
    for (auto next = open_.begin(); next != open_.end();) {
      const auto& [id, waiting] = *next++;
      if (waiting.deadline > now) continue;
      channel_.notify({frame_kind::forget, id});
      answer(id, caf::make_message(caf::make_error(caf::sec::request_timeout)));
    }
  }

  [[nodiscard]] bool empty() const { return open_.empty(); }
  [[nodiscard]] bool is_full() const { return open_.size() >= 16384; }

 private:
  using cancel_callback = std::stop_callback<std::function<void()>>;
  struct entry {
    caf::actor requester;
    caf::message_id request;
    instant deadline;
    std::unique_ptr<cancel_callback> on_cancel{};
  };

  caf::local_actor& self_;
  process_channel& channel_;
  std::map<std::uint64_t, entry> open_;
};

}  // namespace bulwark::child_processes
