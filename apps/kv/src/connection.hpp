// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <mutex>

#include "channel.hpp"
#include "io_loop.hpp"

namespace bulwark::kv {

/// A client connection over plain TCP.
///
/// Reads happen in the I/O thread, writes at once in the thread that sends: that saves a hop for each reply.
/// What the socket does not take is sent by the I/O thread later.
///
/// Threads:    the methods of channel from any; start() and drop() in the I/O thread
/// Invariants: (1) the descriptor is used and closed under mutex_ (reads: only by the I/O thread, which is
///                 also who closes)
///             (2) nothing is posted to the loop once closed_
class connection final : public channel,
                         public io_loop::watcher,
                         public std::enable_shared_from_this<connection> {
 public:
  /// Owns the socket, which drop() closes.
  connection(std::shared_ptr<io_loop> loop, int socket, const channel_limits& limits,
             std::shared_ptr<byte_budget> budget, std::unique_ptr<client_sink> sink,
             std::function<void(connection*)> on_closed);
  ~connection() override;

  void start();
  void drop();

  void send(std::string_view data) override;
  void consumed(std::size_t bytes) override;
  bool must_pause() override;
  std::chrono::milliseconds until_quiet(std::chrono::milliseconds pause) override;
  void finish(std::string_view last) override;

 private:
  void on_ready(readiness what) override;
  void on_failure() override { drop(); }
  void await(bool readiness::*way, bool is_wanted);
  void on_readable();
  void take(std::size_t size);
  std::size_t room();
  void on_writable();
  void watch_for_stall();
  void look_for_stall();
  void linger();
  void await_end(std::chrono::steady_clock::time_point latest);
  void resume_reading();
  void put(std::string_view data, int flags);
  std::size_t write_some(std::string_view data, int flags = 0);
  [[nodiscard]] int on_its_way();
  [[nodiscard]] std::size_t held() const { return unread_ + unsent_.size() - sent_; }

  /// Runs an action in the I/O thread. @pre mutex_ is held and !closed_
  template <class Action>
  void post(Action action) {
    loop_->post([self = shared_from_this(), action] { action(*self); });
  }

  /// Runs an action later, unless the connection is gone by then. I/O thread.
  template <class Action>
  void after(duration wait, Action action) {
    loop_->after(wait, [weak = weak_from_this(), action] {
      if (const auto self = weak.lock()) action(*self);
    });
  }

  const std::shared_ptr<io_loop> loop_;
  const int socket_;
  const channel_limits limits_;
  const std::shared_ptr<byte_budget> budget_;
  std::unique_ptr<client_sink> sink_;           // I/O thread only
  std::function<void(connection*)> on_closed_;  // I/O thread only
  readiness awaited_;                           // I/O thread only
  bool watches_ = false;                        // I/O thread only: for a stall, while both ways are full
  bool input_ended_ = false;                    // I/O thread only
  std::size_t discarded_ = 0;                   // I/O thread only

  std::mutex mutex_;
  bool closed_ = false;
  bool finishing_ = false;
  bool lingering_ = false;
  bool paused_ = false;   // reading waits for the session
  bool writing_ = false;  // the I/O thread waits to write
  bool broken_ = false;   // the drop is posted
  bool drain_wanted_ = false;
  bool takes_some_ = false;                         // since the watch began
  int queued_ = 0;                                  // on its way when the watch began
  bool stalled_ = false;                            // the client takes nothing before it has sent all
  std::size_t unread_ = 0;                          // delivered to the session and not consumed
  std::chrono::steady_clock::time_point heard_at_;  // when that last grew
  std::string unsent_;
  std::size_t sent_ = 0;  // of unsent_
};

}  // namespace bulwark::kv
