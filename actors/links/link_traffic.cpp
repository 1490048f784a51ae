// SPDX-License-Identifier: BSD-3-Clause
#include "link_traffic.hpp"

#include <caf/all.hpp>
#include <utility>

#include "bulwark/actors/core/wire.hpp"
#include "peer_clocks.hpp"
#include "runtime/elements.hpp"

namespace bulwark {

namespace {

/// The content of an element, copied if others hold it as well.
template <class Content>
Content content_of(caf::mailbox_element& element) {
  auto& all = element.content();
  if (is_shared(all)) return all.get_as<Content>(0);
  return std::move(all.get_mutable_as<Content>(0));
}

}  // namespace

/// A packet on this channel carries a wire::credit.
constexpr std::uint8_t credit_channel = 255;
/// A packet on this channel carries the sender's time of day.
constexpr std::uint8_t time_channel = 254;

link_traffic::link_traffic(const link_options& options)
    : peer_{options.peer},
      subscribers_{options.subscribers},
      windows_{options.windows},
      last_heard_{options.heard} {}

link_traffic::result link_traffic::take(caf::mailbox_element& element, const caf::actor& self, instant now) {
  const auto& content = std::as_const(element).content();
  if (content.match_elements<peer_packet>()) {
    send_out(content_of<peer_packet>(element), self, now);
    return {verdict::done};
  }
  if (content.match_elements<wire::credit>())
    return {take_back(content.get_as<wire::credit>(0), now) ? verdict::done : verdict::not_mine};
  if (!content.match_elements<wire::packet>()) return {};
  if (is_shared(content)) {
    auto copy = content.get_as<wire::packet>(0);
    return take_in(copy, now);
  }
  return take_in(element.content().get_mutable_as<wire::packet>(0), now);
}

void link_traffic::send_out(peer_packet&& out, const caf::actor& self, instant now) {
  if (out.channel >= link_channels || out.peer != peer_) return;
  std::unique_lock guard{mutex_};
  if (session_ == 0) {
    ++dropped_closed_;
    return;
  }
  auto& credit = out_[out.channel];
  const bool has_credit = credit.take(out.bytes.size(), out.is_urgent);
  ++(has_credit ? packets_sent_ : dropped_credit_);
  wire::packet packet{session_, out.channel, std::move(out.bytes)};
  if (is_held_ || !lane_) {
    if (!has_credit) return;
    if (is_held_) return held_.push_back(std::move(packet));
    return transmit(std::move(packet), self, now);
  }
  const auto lane = lane_;
  const bool sends_copy = !out.urgent_copy.empty() &&
                          (!has_credit || lane->pacer()->would_delay(packet.bytes.size(), now)) &&
                          credit.take(out.urgent_copy.size(), true);
  guard.unlock();
  if (sends_copy) lane->send({packet.session, out.channel, std::move(out.urgent_copy)}, true, now);
  const bool is_for_failure_detection = out.channel == heartbeat_channel || out.channel == membership_channel;
  if (has_credit) lane->send(packet, out.is_urgent || is_for_failure_detection, now);
}

void link_traffic::go(std::uint64_t session, std::shared_ptr<const packet_lane> lane, const caf::actor& self,
                      instant now) {
  std::lock_guard guard{mutex_};
  if (!is_held_ || session != session_) return;
  is_held_ = false;
  lane_ = std::move(lane);
  for (auto& packet : std::exchange(held_, {})) transmit(std::move(packet), self, now);
}

/// A lane that does not take it is that of a session that is over, of which the link is about to hear.
void link_traffic::transmit(wire::packet&& out, const caf::actor& self, instant now) const {
  if (lane_)
    lane_->send(out, false, now);
  else
    send_from(self, remote_, std::move(out));
}

bool link_traffic::send_on_own_channel(std::uint8_t channel, std::string body, instant now) {
  std::unique_lock guard{mutex_};
  const auto lane = lane_;
  const auto session = session_;
  guard.unlock();
  if (lane) lane->send({session, channel, std::move(body)}, true, now);
  return lane != nullptr;
}

bool link_traffic::send_urgently(const wire::credit& back, instant now) {
  std::string body;
  wire_writer{body}.write(back.channel, back.messages, back.bytes);
  return send_on_own_channel(credit_channel, std::move(body), now);
}

bool link_traffic::send_time(instant now) {
  std::string body;
  wire_writer{body}.write(static_cast<std::uint64_t>(own_clock_reading()));
  return send_on_own_channel(time_channel, std::move(body), now);
}

link_traffic::result link_traffic::take_in(wire::packet& in, instant now) {
  if (in.channel == credit_channel) {
    wire::credit back{in.session, 0, 0, 0};
    wire_reader body{in.bytes};
    body.read(back.channel, back.messages, back.bytes);
    if (body.complete() && take_back(back, now)) return {verdict::done};
  }
  std::lock_guard guard{mutex_};
  if (queued_ > 0 || !deliver(in, now)) {
    ++queued_;
    return {};
  }
  if (in.channel >= link_channels || settling_[in.channel] || !in_[in.channel].many()) return {verdict::done};
  settling_[in.channel] = true;
  return {verdict::settle_due, in.channel};
}

bool link_traffic::take_queued(wire::packet& in, instant now) {
  std::lock_guard guard{mutex_};
  if (queued_ > 0) --queued_;  // a request was never counted
  return deliver(in, now);
}

bool link_traffic::deliver(wire::packet& in, instant now) {
  if (session_ == 0 || in.session != session_) return false;
  note_sign_of_life(now);
  if (in.channel == time_channel) {
    std::uint64_t reading = 0;
    wire_reader{in.bytes}.read(reading);
    note_peer_clock(peer_, static_cast<std::int64_t>(reading));
  }
  if (in.channel >= link_channels) return true;
  ++packets_received_;
  in_[in.channel].came(in.bytes.size());
  if (const auto& taker = subscribers_[in.channel])
    caf::anon_send(taker, peer_packet{peer_, in.channel, std::move(in.bytes)});
  return true;
}

void link_traffic::note_sign_of_life(instant now) {
  heard_at_ = now;
  if (last_heard_) last_heard_->set(now);
}

bool link_traffic::take_back(const wire::credit& back, instant now) {
  std::lock_guard guard{mutex_};
  if (session_ == 0 || back.session != session_) return false;
  note_sign_of_life(now);
  if (back.channel < link_channels) out_[back.channel].give_back(back.messages, back.bytes);
  return true;
}

void link_traffic::open(std::uint64_t session, const caf::actor& remote,
                        const std::vector<wire::window>& granted, instant now,
                        const std::function<void()>& tell) {
  std::lock_guard guard{mutex_};
  session_ = session;
  remote_ = remote;
  is_held_ = true;
  held_.clear();
  lane_.reset();
  for (std::size_t i = 0; i < link_channels; ++i) {
    const auto window = i < granted.size() ? granted[i] : wire::window{};
    out_[i] = outgoing_credit{{window.messages, window.bytes}};
    in_[i] = incoming_credit{windows_[i]};
    settling_[i] = false;
  }
  heard_at_ = now;
  tell();
}

void link_traffic::close(const std::function<void()>& tell) {
  caf::actor last;  // released after the lock: its end may run code
  std::lock_guard guard{mutex_};
  session_ = 0;
  last = std::exchange(remote_, {});
  is_held_ = false;
  held_.clear();
  lane_.reset();
  tell();
}

credit_window link_traffic::settle(std::size_t channel) {
  std::lock_guard guard{mutex_};
  settling_[channel] = false;
  return in_[channel].take();
}

bool link_traffic::can_wait(std::size_t channel) const {
  std::lock_guard guard{mutex_};
  return in_[channel].few();
}

instant link_traffic::heard_at() const {
  std::lock_guard guard{mutex_};
  return heard_at_;
}

void link_traffic::hear(instant now) {
  std::lock_guard guard{mutex_};
  heard_at_ = now;
}

void link_traffic::add_to(link_report& report) const {
  std::lock_guard guard{mutex_};
  report.packets_sent = packets_sent_;
  report.packets_received = packets_received_;
  report.dropped_down = dropped_closed_;
  report.dropped_credit = dropped_credit_;
  for (const auto& one : out_) report.bytes_unacknowledged += session_ != 0 ? one.bytes_under_way() : 0;
}

}  // namespace bulwark
