// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <set>

#include "row_context.hpp"

namespace bulwark::consensus::rows {

/// The owner of disk_calls must pass this message to it.
struct disk_call_due {
  std::uint64_t id = 0;  ///< With 0, it is time to stop the idle workers.
};

/// Does everything that an actor of rows has to wait for. A call that finds the disk full or in use is
/// repeated with backoff. Any other failure ends the actor, and with it the replica.
///
/// Bounds: Each call has a thread while it runs. Its callers bound their number.
class disk_calls {
 public:
  using work = std::function<void(row_context&)>;

  disk_calls(caf::event_based_actor& self, std::shared_ptr<row_context> context)
      : self_{self}, context_{std::move(context)} {}
  disk_calls(const disk_calls&) = delete;
  ~disk_calls();

  [[nodiscard]] const row_context& context() const { return *context_; }
  [[nodiscard]] instant now() const { return self_.clock().now(); }

  /// Runs `action` in another thread until it succeeds, and after that `then` in the actor.
  void run(work action, std::function<void()> then);
  void on(disk_call_due due);
  /// Drops the object in another thread, because that may close or delete a database.
  void release(std::shared_ptr<const void> object);

  template <class Reply, class Request, class Then>
  void ask_log(Request request, Then then) {
    self_.request(context_->log, caf::infinite, std::move(request))
        .then([then = std::move(then)](Reply& reply) mutable { then(std::move(reply)); },
              [this](caf::error& cause) { self_.quit(std::move(cause)); });
  }

 private:
  struct open_call {
    work action;
    std::function<void()> then;
    duration backoff{};
  };

  [[nodiscard]] caf::actor spawn_worker() const;
  void keep_worker(const caf::actor& worker);
  void on_done(std::uint64_t id);
  void on_failure(std::uint64_t id, const log_failure& failure);
  [[nodiscard]] std::string warning_subject() const {
    return "rows/" + context_->settings.location.path.filename().string();
  }

  caf::event_based_actor& self_;
  std::shared_ptr<row_context> context_;
  const bool is_simulated_ = context_->settings.simulated_delay != nullptr;
  std::map<std::uint64_t, open_call> calls_;
  std::uint64_t last_id_ = 0;
  std::set<caf::actor> busy_workers_, idle_workers_;
  bool has_worker_timer_ = false;
};

}  // namespace bulwark::consensus::rows

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::rows::disk_call_due)
