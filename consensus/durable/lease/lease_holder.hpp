// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/batching_actor.hpp"
#include "bulwark/actors/core/send_window.hpp"
#include "bulwark/consensus/node_context.hpp"
#include "bulwark/supervision/supervisor.hpp"
#include "large_exchange.hpp"

namespace bulwark::consensus {

/// The base class of job runners and key hosts. It maintains their entry in a lease_table, keeps at most one
/// exchange in flight, and releases the lease on shutdown so that other nodes can take over at once.
class lease_holder : public batching_actor {
 public:
  /// The holder sends this to itself, so that all messages already in its mailbox go into one exchange.
  struct flush_request {};
  struct tick {};

 protected:
  static constexpr duration tick_length = std::chrono::milliseconds{50};

  lease_holder(caf::actor_config& config, node_context node);

  bool takes(caf::mailbox_element& element) override;
  void on_exit() override;

  /// Installs the exit handler and starts the ticks. make_behavior() must call it.
  void begin();
  /// Chooses a new holder id, at the start and after an eviction.
  void reset_identity();

  /// This is called once per tick_length.
  virtual void on_tick() = 0;
  /// This is called on shutdown. The actor exits after an exchange that sets `leaves`, or after one second.
  virtual void on_stop() {}
  /// Calls exchange() if there is something to send. It is called only while no exchange is in flight.
  virtual void flush() = 0;

  /// Schedules a call of flush(). If an exchange is in flight, the call follows its reply.
  void flush_soon();
  [[nodiscard]] holder next_turn();
  /// All holders of a process renew at the same moments, so that their renewals can share a command.
  [[nodiscard]] bool is_renewal_due() {
    return clock().now().time_since_epoch() / holder_renewal >
           last_sent_at_.time_since_epoch() / holder_renewal;
  }

  /// Records the holders that a reply of the state has listed.
  void watch_holders(const std::vector<holder>& holders);
  /// Returns the holders whose lease has expired, or whose process is known to be dead.
  [[nodiscard]] std::vector<holder> lost_holders() const;

  /// Tries to become the only holder of this process that runs a suspect.
  bool begin_isolation();
  void end_isolation();
  [[nodiscard]] bool has_isolation() const { return has_isolation_; }

  /// Returns how much an exchange may carry, so that it renews the lease in time over a slow link.
  [[nodiscard]] std::size_t exchange_bytes_max() { return window_.bytes(clock().now()); }
  /// Returns how long an exchange takes without a queue.
  [[nodiscard]] duration exchange_base_time() const { return window_.base_time(); }

  /// Resends the command until it is answered, and passes the reply to `on_reply`. If the command is
  /// rejected, this actor exits. `size` counts the bytes that `make_follow_up` removes; see large_exchange.
  template <class Exchange, class Callback>
  void exchange(Exchange command, std::size_t size, Exchange (*make_follow_up)(Exchange), Callback on_reply) {
    is_exchanging_ = true;
    last_sent_at_ = clock().now();
    const auto finish = [this, on_reply, size, leaves = command.leaves](auto reply,
                                                                        bool is_followed_up = false) {
      is_exchanging_ = false;
      if (is_followed_up) ++identity_.turn;
      if (leaves && stop_reason_) {
        quit(*stop_reason_);
      } else if (!reply) {
        quit(reply.error());
      }
      window_.on_acknowledged(std::max(size, reply ? loaded_bytes_in(*reply) : 0), last_sent_at_,
                              clock().now());
      if (reply) on_reply(*reply);
      flush_soon();
    };
    if (size < large_exchange_bytes)
      return ask(exchange_target_, holder_lease, std::move(command))
          .retry(repeat_until_answered)
          .start(this, finish);
    std::make_shared<large_exchange<Exchange>>(this, exchange_target_, std::move(command), make_follow_up,
                                               finish)
        ->send();
  }

  node_context node_context_;
  caf::actor exchange_target_ = node_context_.state;
  holder identity_;
  instant last_sent_at_{};  ///< The time at which the last exchange was first sent.
  std::shared_ptr<const void> drain_hold_;
  std::optional<caf::error> stop_reason_;

 private:
  template <class Reply>
  static std::size_t loaded_bytes_in([[maybe_unused]] const Reply& reply) {
    std::size_t size = 0;
    if constexpr (requires { reply.loaded; })
      for (const auto& loaded : reply.loaded) size += loaded.size();
    return size;
  }

  send_window window_{
      {.bytes_min = 64u << 10, .bytes_max = batch_bytes_max, .queue_time = std::chrono::milliseconds{300}}};
  silence_watch others_;
  std::vector<holder> dead_predecessors_;
  bool has_isolation_ = false;
  bool is_exchanging_ = false;
  bool is_flush_scheduled_ = false;
};

/// Converts a duration to milliseconds, rounding up.
[[nodiscard]] inline std::int64_t whole_ms(duration length) {
  return std::chrono::ceil<std::chrono::milliseconds>(length).count();
}

/// Returns a supervisor for a lease holder. It has no restart limit, because its children fail through faults
/// of the network or the application.
[[nodiscard]] child unlimited_supervisor(std::string name, std::vector<child> children);

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::lease_holder::flush_request)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::lease_holder::tick)
