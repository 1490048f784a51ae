// SPDX-License-Identifier: BSD-3-Clause
#include "virtual_network.hpp"

#include <algorithm>
#include <array>

namespace bulwark::testkit::detail {

namespace {

constexpr duration retransmission_timeout = std::chrono::milliseconds{200};

socket_ptr peer_of(const socket_ptr& socket) { return {socket, socket->peer}; }

}  // namespace

void virtual_network::listen(std::uint32_t node, std::function<void(socket_ptr)> on_accept) {
  hosts_[node].has_power = true;
  hosts_[node].on_accept = std::move(on_accept);
}

bool virtual_network::can_reach(std::uint32_t from, std::uint32_t to) {
  return hosts_[to].has_power && !blocked_.contains({from, to});
}

duration virtual_network::draw_latency(std::uint32_t from, std::uint32_t to) {
  auto stream = latencies_.find({from, to});
  if (stream == latencies_.end())
    stream = latencies_.emplace(route{from, to}, world_.stream("packets from " + node_name(from), to)).first;
  auto& random = stream->second;
  const auto& sender = hosts_[from].quality;
  const auto& receiver = hosts_[to].quality;
  const auto delay = std::max(sender.delay, receiver.delay);
  auto latency = uniform_duration(random, delay / 2, delay + delay / 2);
  while (random.next01() < std::max(sender.loss, receiver.loss)) latency += retransmission_timeout;
  return latency;
}

void virtual_network::dial(std::uint32_t from, std::uint32_t to, duration timeout,
                           const dial_callback& on_result) {
  auto round_trip = draw_latency(from, to);
  round_trip += draw_latency(to, from);
  const bool is_answered = round_trip < timeout && can_reach(from, to) && can_reach(to, from);
  const auto process = hosts_[from].ended_processes;
  world_.after(is_answered ? round_trip : timeout, [=, this] {
    if (hosts_[from].ended_processes != process) return;
    if (!is_answered) return on_result(nullptr, "Connection timed out");
    if (!hosts_[to].on_accept) return on_result(nullptr, "Connection refused");
    const auto socket = connect(from, to);
    hosts_[to].on_accept(peer_of(socket));
    on_result(socket, {});
  });
}

socket_ptr virtual_network::connect(std::uint32_t from, std::uint32_t to) {
  const auto ends = std::make_shared<std::array<virtual_socket, 2>>();
  ends->front() = {.node = from, .peer = &ends->back()};
  ends->back() = {.node = to, .peer = &ends->front()};
  for (auto& end : *ends) {
    auto& sockets = hosts_[end.node].sockets;
    std::erase_if(sockets, [](const auto& socket) { return socket.expired(); });
    sockets.push_back(socket_ptr{ends, &end});
  }
  return {ends, &ends->front()};
}

void virtual_network::send(const socket_ptr& socket, std::string bytes) {
  if (socket->is_closed || bytes.empty()) return;
  world_.trace(std::hash<std::string>{}(bytes));
  transmit(socket, std::move(bytes));
}

void virtual_network::send_end(const socket_ptr& socket) {
  if (!std::exchange(socket->has_sent_end, true)) transmit(socket, {});
}

void virtual_network::transmit(const socket_ptr& socket, std::string bytes) {
  const auto arrival = world_.now() + draw_latency(socket->node, socket->peer->node);
  socket->in_flight.push_back({arrival, std::move(bytes)});
  if (socket->in_flight.size() == 1) schedule_delivery(socket, arrival);
}

void virtual_network::schedule_delivery(const socket_ptr& socket, duration time) {
  world_.after(time - world_.now(), [this, socket] { deliver(socket); });
}

void virtual_network::deliver(const socket_ptr& socket) {
  auto& segments = socket->in_flight;
  auto& receiver = *socket->peer;
  if (segments.empty() || (socket->is_closed && receiver.is_closed)) return;
  if (!can_reach(socket->node, receiver.node))
    return schedule_delivery(socket, world_.now() + retransmission_timeout);
  for (; !segments.empty() && segments.front().arrival <= world_.now(); segments.pop_front()) {
    if (receiver.is_closed) {
      send_end(peer_of(socket));  // A machine resets connections that it does not know.
    } else if (segments.front().bytes.empty()) {
      receiver.is_at_end = true;
    } else {
      receiver.received += segments.front().bytes;
    }
  }
  if (!segments.empty()) schedule_delivery(socket, segments.front().arrival);
  if (receiver.on_readable) receiver.on_readable();
}

void virtual_network::close(const socket_ptr& socket) {
  if (std::exchange(socket->is_closed, true)) return;
  socket->is_at_end = true;
  send_end(socket);
  if (socket->on_readable) socket->on_readable();
}

void virtual_network::close_all(std::uint32_t node) {
  auto& machine = hosts_[node];
  ++machine.ended_processes;
  machine.on_accept = nullptr;
  for (const auto& entry : machine.sockets)
    if (const auto socket = entry.lock()) close(socket);
}

void virtual_network::cut_power(std::uint32_t node) {
  close_all(node);
  hosts_[node].has_power = false;
  for (const auto& entry : hosts_[node].sockets) {
    if (const auto socket = entry.lock()) {
      socket->in_flight.clear();
      socket->has_sent_end = false;
    }
  }
}

void virtual_network::heal() {
  blocked_.clear();
  for (auto& [node, machine] : hosts_) machine.quality = {};
}

}  // namespace bulwark::testkit::detail
