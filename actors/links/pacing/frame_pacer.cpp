// SPDX-License-Identifier: BSD-3-Clause
#include "frame_pacer.hpp"

#include <algorithm>

namespace bulwark {

namespace {

constexpr std::size_t pings_per_window = 4;
/// Frames up to this size are never split.
constexpr std::size_t small_frame_bytes = 4096;
constexpr auto messages_index = static_cast<std::size_t>(traffic_class::messages);

/// A ping with this bit says that CAF's messages are waiting behind it.
constexpr std::uint64_t backlog_bit = std::uint64_t{1} << 63;

/// Admission counts the queue in KiB.
std::size_t admission_units(std::size_t bytes) { return (bytes + 1023) / 1024; }

}  // namespace

void frame_pacer::enable() {
  const std::lock_guard guard{mutex_};
  is_enabled_ = true;
}

bool frame_pacer::fits(std::size_t bytes, instant now) const {
  return in_flight() + (bytes <= small_frame_bytes ? 1 : bytes) <= window_.bytes(now);
}

bool frame_pacer::would_delay(std::size_t bytes, instant now) const {
  const std::lock_guard guard{mutex_};
  return is_enabled_ && (has_queue() || !fits(bytes, now));
}

bool frame_pacer::admits_request(duration queue_time, instant now) {
  const std::lock_guard guard{mutex_};
  return admission_.admits(admission_units(queues_[messages_index].bytes), queue_time, now);
}

bool frame_pacer::write(traffic_class kind, std::string_view frames, instant now) {
  const std::lock_guard guard{mutex_};
  if (!sink_) return false;
  if (!is_enabled_ || kind == traffic_class::urgent) return sink_(frames);
  if (!has_queue() && fits(frames.size(), now)) return send_whole(frames, now);
  auto& queue = queues_[static_cast<std::size_t>(kind)];
  queue.frames.emplace_back(frames);
  queue.bytes += frames.size();
  send_queued(now);
  return true;
}

bool frame_pacer::count(std::size_t bytes, instant now) {
  sent_ += bytes;
  return sent_ - pinged_ >= window_.bytes(now) / pings_per_window;
}

void frame_pacer::append_ping(std::string& out, instant now) {
  pinged_ = sent_;
  pings_.push_back({sent_, in_flight(), now});
  const bool has_backlog = !queues_[messages_index].frames.empty();
  pacing_header{pacing_header::kind::ping, sent_ | (has_backlog ? backlog_bit : 0)}.append_to(out);
}

bool frame_pacer::send_whole(std::string_view frames, instant now) {
  if (!count(frames.size(), now)) return sink_(frames);
  // A copy of a short frame costs less than a second system call.
  const bool is_short = frames.size() < fragment_bytes_max;
  if (!is_short && !sink_(frames)) return false;
  std::string out{is_short ? frames : std::string_view{}};
  append_ping(out, now);
  return sink_(out);
}

void frame_pacer::take_next_piece(std::size_t index, std::string& out, instant now) {
  auto& queue = queues_[index];
  auto piece = std::string_view{queue.frames.front()}.substr(queue.offset);
  if (queue.offset > 0 || !fits(piece.size(), now)) {
    piece = piece.substr(0, std::min(window_.bytes(now) / pings_per_window, fragment_bytes_max));
    pacing_header{pacing_header::kind::fragment, index, static_cast<std::uint32_t>(piece.size())}.append_to(
        out);
  }
  out += piece;
  if (count(piece.size(), now)) append_ping(out, now);
  const auto units_before = admission_units(queue.bytes);
  queue.bytes -= piece.size();
  if (index == messages_index)
    admission_.on_served(units_before - admission_units(queue.bytes), admission_units(queue.bytes), now);
  queue.offset += piece.size();
  if (queue.offset < queue.frames.front().size()) return;
  queue.frames.pop_front();
  queue.offset = 0;
}

void frame_pacer::send_queued(instant now) {
  std::string out;
  // The classes take turns by bytes, so that many small frames do not wait for one fragment each.
  while (has_queue() && in_flight() < window_.bytes(now)) {
    next_queue_ = (next_queue_ + 1) % paced_classes;
    const auto turn_ends = sent_ + window_.bytes(now) / pings_per_window;
    while (!queues_[next_queue_].frames.empty() && sent_ < turn_ends) take_next_piece(next_queue_, out, now);
  }
  // Only a pong opens the window, which may have shrunk since the last ping.
  if (has_queue() && pings_.empty()) append_ping(out, now);
  if (!out.empty()) sink_(out);
}

bool frame_pacer::has_incoming_backlog(instant now) const {
  const std::lock_guard guard{mutex_};
  return now < incoming_backlog_until_;
}

void frame_pacer::on_ping(std::uint64_t value, instant now) {
  std::string pong;
  pacing_header{pacing_header::kind::pong, value & ~backlog_bit}.append_to(pong);
  const std::lock_guard guard{mutex_};
  if ((value & backlog_bit) != 0) incoming_backlog_until_ = now + std::chrono::seconds{1};
  if (sink_) sink_(pong);
}

void frame_pacer::on_pong(std::uint64_t position, instant now) {
  const std::lock_guard guard{mutex_};
  if (!sink_ || pings_.empty() || pings_.front().position != position) return;
  window_.on_acknowledged(pings_.front().in_flight, pings_.front().sent_at, now);
  pings_.pop_front();
  acknowledged_ = position;
  send_queued(now);
}

void frame_pacer::flush(instant now) {
  const std::lock_guard guard{mutex_};
  std::string out;
  for (std::size_t index = 0; index < paced_classes; ++index)
    while (!queues_[index].frames.empty()) take_next_piece(index, out, now);
  if (sink_ && !out.empty()) sink_(out);
}

void frame_pacer::close() {
  const std::lock_guard guard{mutex_};
  sink_ = nullptr;
  queues_ = {};
}

}  // namespace bulwark
