// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <limits>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/consensus/node_context.hpp"
#include "bulwark/supervision/supervisor.hpp"

namespace bulwark::consensus {

/// What the runner of jobs and the host of keys build on: their place on a lease_table, one exchange at a
/// time, and an end that lets others take over at once.
class lease_holder : public system_actor {
 public:
  /// A message of its own, so that all that is in its mailbox goes into one exchange.
  struct speak_turn {};
  struct tick {};

 protected:
  static constexpr duration tick_length = std::chrono::milliseconds{50};

  lease_holder(caf::actor_config& config, node_context given);

  bool takes(caf::mailbox_element& element) override;
  void on_exit() override;

  /// To be called by make_behavior().
  void begin();
  /// As another holder, after it was dismissed.
  void join_anew();

  /// Every tick_length.
  virtual void on_tick() = 0;
  /// It is to end: it does behind an exchange that `leaves`, and in a second at the latest.
  virtual void on_stop() {}
  /// No exchange is under way: calls exchange() if there is something to say.
  virtual void speak() = 0;

  /// Has speak() called soon, and again behind the exchange that may be under way.
  void speak_soon();
  [[nodiscard]] holder next_turn();
  [[nodiscard]] bool is_renewal_due() { return clock().now() >= spoke_at_ + holder_renewal; }

  /// Notes the holders that the state has named.
  void watch_holders(const std::vector<holder>& holders);
  /// Returns those whose lease has expired, or whose process is known to be dead.
  [[nodiscard]] std::vector<holder> lost_holders() const;

  /// Tries to become the only holder of this process that runs a suspect.
  bool begin_isolation();
  void end_isolation();
  [[nodiscard]] bool has_isolation() const { return has_isolation_; }

  /// Sends it until it is answered; then `take` gets the answer. If it is refused, this actor
  /// ends.
  template <class Exchange, class Take>
  void exchange(Exchange what, Take take) {
    is_speaking_ = true;
    spoke_at_ = clock().now();
    const bool leaves = what.leaves;
    ask(ties_.state, holder_lease, std::move(what))
        .retry(for_ever)
        .start(this, [this, take, leaves](auto got) {
          is_speaking_ = false;
          if (leaves || !got) quit(leaves ? *stops_for_ : got.error());
          if (got) take(*got);
          speak_soon();
        });
  }

  node_context ties_;
  holder self_on_roll_;
  instant spoke_at_{};  ///< when the last exchange was first sent
  std::shared_ptr<const void> drain_hold_;
  std::optional<caf::error> stops_for_;

 private:
  static constexpr retry_options for_ever{.tries = std::numeric_limits<std::uint32_t>::max(),
                                          .delays = {.initial = tick_length / 5, .max = 4 * tick_length},
                                          .is_repeatable = true};

  silence_watch others_;
  std::vector<holder> dead_predecessors_;
  bool has_isolation_ = false;
  bool is_speaking_ = false;
  bool will_speak_ = false;
};

/// Rounded up.
[[nodiscard]] inline std::int64_t whole_ms(duration length) {
  return std::chrono::ceil<std::chrono::milliseconds>(length).count();
}

/// Above such an actor: what it fails on is the network's or an application's fault, so it never gives up.
[[nodiscard]] child patient_supervisor(std::string name, std::vector<child> children);

}  // namespace bulwark::consensus

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::lease_holder::speak_turn)
CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::consensus::lease_holder::tick)
