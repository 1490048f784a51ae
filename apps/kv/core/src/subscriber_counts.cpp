// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/kv/core/subscriber_counts.hpp"

#include <algorithm>
#include <chrono>

#include "words.hpp"

namespace bulwark::kv {
namespace {

enum class count_packet : std::uint8_t { reset, update, accepted, rejected };

constexpr auto counts_late_after = std::chrono::milliseconds{250};
constexpr auto counts_refresh_interval = std::chrono::seconds{1};
constexpr auto counts_expire_after = std::chrono::seconds{4};
constexpr std::size_t count_packet_bytes = 128U << 10;

std::string begin_packet(char mark, count_packet type, std::uint64_t number) {
  std::string bytes(1, mark);
  wire_writer{bytes}.write(type, number);
  return bytes;
}

}  // namespace

void subscriber_counts::set_count(counts& node_counts, const topic& subject, std::uint32_t count) {
  auto& total = totals_[subject];
  total = total - std::exchange(node_counts[subject], count) + count;
  if (total == 0) totals_.erase(subject);
  if (count == 0) node_counts.erase(subject);
}

void subscriber_counts::change(subscription_kind kind, std::string_view name, bool is_added) {
  const topic subject{kind, name};
  const auto bytes = 5 * (name.size() + 80);  // A name is held in five tables.
  const auto before = own_[subject];
  set_count(own_, subject, is_added ? before + 1 : before - 1);
  own_bytes_ = is_added ? own_bytes_ + bytes : own_bytes_ - bytes;
  ++revision_;
  for (auto& [peer, stream] : outgoing_)
    if (stream.is_open) stream.unsent.insert(subject);
}

std::uint64_t subscriber_counts::shared_revision() const {
  auto lowest = revision_;
  for (const auto& [peer, stream] : outgoing_)
    if (!stream.is_late) lowest = std::min(lowest, stream.known_revision);
  return lowest;
}

void subscriber_counts::set_peers(const std::vector<std::uint32_t>& peers) {
  std::erase_if(outgoing_, [&](const auto& entry) { return !std::ranges::contains(peers, entry.first); });
  for (const auto peer : peers) outgoing_.try_emplace(peer);
}

void subscriber_counts::link_changed(std::uint32_t peer, bool is_up) {
  outgoing_[peer] = {.is_late = !is_up};
  if (!is_up) forget(peer);
}

void subscriber_counts::forget(std::uint32_t peer) {
  const auto stream = incoming_.extract(peer);
  if (!stream) return;
  auto& peer_counts = stream.mapped().peer_counts;
  while (!peer_counts.empty()) set_count(peer_counts, topic{peer_counts.begin()->first}, 0);
}

void subscriber_counts::receive(std::uint32_t peer, std::string_view bytes, instant now) {
  wire_reader in{bytes};
  in.require(in.take<std::uint8_t>() == static_cast<std::uint8_t>(mark_));
  const auto type = in.take_enum(count_packet::rejected);
  const auto number = in.take<std::uint64_t>();
  if (!in.good()) return;
  if (type == count_packet::accepted || type == count_packet::rejected) {
    if (auto& stream = outgoing_[peer]; stream.awaited == number)
      acknowledged(stream, type == count_packet::accepted);
    return;
  }
  if (type == count_packet::update && !incoming_.contains(peer)) {
    replies_.push_back({peer, begin_packet(mark_, count_packet::rejected, number)});
    return;
  }
  if (type == count_packet::reset) forget(peer);
  auto& stream = incoming_[peer];
  stream.heard_at = now;
  while (in.left() > 0) {
    const topic subject{in.take_enum(subscription_kind::pattern), in.take<std::string>()};
    const auto count = in.take<std::uint32_t>();
    if (!in.good()) return;
    set_count(stream.peer_counts, subject, count);
  }
  replies_.push_back({peer, begin_packet(mark_, count_packet::accepted, number)});
}

void subscriber_counts::acknowledged(outgoing& stream, bool is_accepted) {
  if (!is_accepted) {
    stream = {};
    return;
  }
  stream.awaited = 0;
  stream.is_late = false;
  stream.known_revision = stream.sent_revision;
  if (!std::exchange(stream.is_open, true))
    for (const auto& [subject, count] : own_) stream.unsent.insert(subject);
}

std::string subscriber_counts::next_update(outgoing& stream, instant now) {
  stream.awaited = ++last_packet_;
  stream.sent_at = now;
  if (!stream.is_open) return begin_packet(mark_, count_packet::reset, stream.awaited);
  auto bytes = begin_packet(mark_, count_packet::update, stream.awaited);
  while (!stream.unsent.empty() && bytes.size() < count_packet_bytes) {
    const auto subject = std::move(stream.unsent.extract(stream.unsent.begin()).value());
    const auto found = own_.find(subject);
    wire_writer{bytes}.write(subject.first, subject.second, found == own_.end() ? 0U : found->second);
  }
  if (stream.unsent.empty()) stream.sent_revision = revision_;
  return bytes;
}

std::vector<subscriber_counts::packet> subscriber_counts::take_packets(instant now) {
  const auto is_expired = [now](const auto& entry) {
    return now - entry.second.heard_at > counts_expire_after;
  };
  if (const auto expired = std::ranges::find_if(incoming_, is_expired); expired != incoming_.end())
    forget(expired->first);
  auto packets = std::exchange(replies_, {});
  for (auto& [peer, stream] : outgoing_) {
    if (stream.awaited != 0) {
      if (now - stream.sent_at > counts_late_after) stream.is_late = true;
      if (now - stream.sent_at < 2 * counts_refresh_interval) continue;
      stream = {.is_late = true};
    }
    const bool has_news = !stream.is_late && stream.known_revision < revision_;
    if (has_news || (!own_.empty() && stream.sent_at <= now - counts_refresh_interval))
      packets.push_back({peer, next_update(stream, now)});
  }
  return packets;
}

std::size_t subscriber_counts::subscribers_of(subscription_kind kind, std::string_view name) const {
  const auto found = totals_.find(topic{kind, name});
  return found == totals_.end() ? 0 : found->second;
}

std::size_t subscriber_counts::receptions_of(std::string_view channel, bool is_sharded) const {
  if (is_sharded) return subscribers_of(subscription_kind::shard, channel);
  auto count = subscribers_of(subscription_kind::channel, channel);
  for (auto entry = totals_.lower_bound({subscription_kind::pattern, ""}); entry != totals_.end(); ++entry)
    if (matches(entry->first.second, channel)) count += entry->second;
  return count;
}

std::vector<std::string> subscriber_counts::names(subscription_kind kind) const {
  std::vector<std::string> found;
  for (auto entry = totals_.lower_bound({kind, ""}); entry != totals_.end() && entry->first.first == kind;
       ++entry)
    found.push_back(entry->first.second);
  return found;
}

}  // namespace bulwark::kv
