// SPDX-License-Identifier: BSD-3-Clause
#include "peer_stream.hpp"

namespace bulwark::consensus {

namespace {

constexpr duration peer_queue_time = std::chrono::milliseconds{250};
/// The longest pause takes 2 to this power of intervals, less one.
constexpr unsigned pause_doublings_max = 3;

}  // namespace

peer_stream::peer_stream(const replica_options& options)
    : interval_{options.interval},
      slots_max_{16 * options.window},
      window_{{.bytes_min = options.batch_bytes,
               .bytes_max = 24 * options.batch_bytes,
               .queue_time = peer_queue_time,
               .bytes_floor = options.batch_bytes / 16}} {}

std::optional<slot> peer_stream::next_slot(slot chosen, instant now) const {
  if (now < paused_until_ || in_flight_ >= window_.bytes(now) || sent_.size() >= slots_max_)
    return std::nullopt;
  return std::max(next_, next(chosen));
}

void peer_stream::on_sent(slot at, std::size_t size, delivery_probes::mark mark, instant now) {
  next_ = next(at);
  highest_sent_ = std::max(highest_sent_, at);
  in_flight_ += size;
  sent_.push_back({at, size, in_flight_, mark, now});
}

void peer_stream::on_accepted(slot first, slot last, instant now) {
  const auto acknowledge = [&](const sent_slot& sent) {
    if (sent.at < first || sent.at > last) return false;
    in_flight_ -= sent.bytes;
    window_.on_acknowledged(sent.in_flight, sent.sent_at, now);
    losses_in_a_row_ = 0;
    paused_until_ = {};
    return true;
  };
  // Unless something was lost, the acknowledged slots are the oldest ones.
  auto unmatched = number(last) - number(first) + 1;
  for (; !sent_.empty() && acknowledge(sent_.front()); sent_.pop_front()) --unmatched;
  if (unmatched > 0) std::erase_if(sent_, acknowledge);
}

std::optional<delivery_probes::mark> peer_stream::overdue(instant now) const {
  if (sent_.empty() || now - sent_.front().sent_at < interval_ / 2) return std::nullopt;
  return sent_.front().mark;
}

void peer_stream::pause(instant now) {
  paused_until_ = now + interval_ * ((1 << std::min(losses_in_a_row_, pause_doublings_max)) - 1);
  ++losses_in_a_row_;
}

}  // namespace bulwark::consensus
