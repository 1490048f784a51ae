// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <limits>
#include <memory>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/request_outcome.hpp"
#include "bulwark/consensus/core/lease_table.hpp"

namespace bulwark::consensus {

/// A smaller exchange is simply repeated until it is answered.
inline constexpr std::size_t large_exchange_bytes = 32u << 10;

inline constexpr retry_options repeat_until_answered{
    .tries = std::numeric_limits<std::uint32_t>::max(),
    .delays = {.initial = std::chrono::milliseconds{10}, .max = std::chrono::milliseconds{200}},
    .is_repeatable = true};

/// Sends a large exchange, and repeats it only if it is known to be lost. Each copy would become a log entry.
///
/// When its outcome is unknown, a small *follow-up* with the next sequence number is sent behind it. The
/// table accepts that only if it has executed the exchange. The follow-up's reply then stands for both.
template <class Exchange>
class large_exchange : public std::enable_shared_from_this<large_exchange<Exchange>> {
 public:
  using reply = caf::expected<typename Exchange::answer>;
  /// `is_followed_up` tells the holder that the next sequence number is used up.
  using taker = std::function<void(reply, bool is_followed_up)>;
  /// Returns the exchange with the next sequence number, and without its changes.
  using follow_up_maker = Exchange (*)(Exchange);

  large_exchange(service_actor* self, caf::actor table, Exchange command, follow_up_maker make_follow_up,
                 taker callback)
      : self_{self},
        table_{std::move(table)},
        command_{caf::make_message(std::move(command))},
        make_follow_up_{make_follow_up},
        callback_{std::move(callback)} {}

  void send() {
    auto unless_unknown = repeat_until_answered;
    unless_unknown.is_repeatable = false;
    bulwark::detail::ask_with<typename Exchange::answer>(table_, holder_lease, command_)
        .retry(unless_unknown)
        .start(self_, [this, alive = this->shared_from_this()](reply result) {
          const bool is_unknown = !result && outcome_of(result.error()) == request_outcome::unknown;
          // Once a follow-up has been sent, it may be the reason why the table calls the exchange outdated.
          if (is_unknown || (result && is_followed_up_)) return follow_up(!is_unknown);
          callback_(std::move(result), is_followed_up_);
        });
  }

 private:
  void follow_up(bool was_exchange_answered) {
    is_followed_up_ = true;
    ask(table_, holder_lease, make_follow_up_(command_.get_as<Exchange>(0)))
        .retry(repeat_until_answered)
        .start(self_, [this, alive = this->shared_from_this(), was_exchange_answered](reply result) {
          if (!result || !result->is_dismissed || was_exchange_answered)
            return callback_(std::move(result), true);
          bulwark::detail::wait_then(self_, delays_.next(0.5), [alive] { alive->send(); });
        });
  }

  service_actor* const self_;
  const caf::actor table_;
  const caf::message command_;
  const follow_up_maker make_follow_up_;
  const taker callback_;
  backoff delays_{{.initial = std::chrono::milliseconds{5}, .max = holder_lease}};
  bool is_followed_up_ = false;
};

}  // namespace bulwark::consensus
