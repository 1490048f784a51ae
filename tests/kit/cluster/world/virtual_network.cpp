// SPDX-License-Identifier: BSD-3-Clause
#include "virtual_network.hpp"

#include <algorithm>
#include <array>

namespace bulwark::testkit::detail {

namespace {

constexpr duration retransmission_timeout = std::chrono::milliseconds{200};
/// Connections take turns in pieces of this size.
constexpr std::size_t piece_bytes = 16u << 10;
/// A piece that leaves within this time needs no event of its own.
constexpr duration short_transmission = std::chrono::microseconds{100};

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
  bytes_sent_ += bytes.size();
  if (bytes.size() <= piece_bytes) return enqueue(socket, std::move(bytes));
  for (std::size_t offset = 0; offset < bytes.size(); offset += piece_bytes)
    enqueue(socket, bytes.substr(offset, piece_bytes));
}

void virtual_network::send_end(const socket_ptr& socket) {
  if (!std::exchange(socket->has_sent_end, true)) enqueue(socket, {});
}

void virtual_network::enqueue(const socket_ptr& socket, std::string piece) {
  socket->unsent.push_back(std::move(piece));
  if (socket->unsent.size() == 1) transmit(socket);
}

void virtual_network::transmit(const socket_ptr& socket) {
  while (!socket->unsent.empty()) {
    const auto departure = reserve(*socket, socket->unsent.front().size());
    if (departure - world_.now() > short_transmission)
      return world_.after(departure - world_.now(), [this, socket, cuts = socket->power_cuts] {
        if (socket->power_cuts != cuts) return;
        launch_first_piece(socket, world_.now());
        transmit(socket);
      });
    launch_first_piece(socket, departure);
  }
}

duration virtual_network::reserve(const virtual_socket& socket, std::size_t bytes) {
  auto& interface = hosts_[socket.node].busy_until;
  interface = std::max(interface, world_.now()) + transfer_time(bytes, bytes_per_second_);
  const auto limit = limits_.find({socket.node, socket.peer->node});
  if (limit == limits_.end()) return interface;
  return std::max(interface,
                  std::max(socket.last_departure, world_.now()) + transfer_time(bytes, limit->second));
}

void virtual_network::launch_first_piece(const socket_ptr& socket, duration departure) {
  socket->last_departure = departure;
  const auto arrival = departure + draw_latency(socket->node, socket->peer->node);
  socket->in_flight.push_back({arrival, std::move(socket->unsent.front())});
  socket->unsent.pop_front();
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
      ++socket->power_cuts;
      socket->unsent.clear();
      socket->in_flight.clear();
      socket->has_sent_end = false;
    }
  }
}

void virtual_network::limit(std::uint32_t from, std::uint32_t to, std::uint64_t bytes_per_second) {
  if (bytes_per_second == 0) {
    limits_.erase({from, to});
  } else {
    limits_[{from, to}] = bytes_per_second;
  }
}

void virtual_network::heal() {
  limits_.clear();
  blocked_.clear();
  for (auto& [node, machine] : hosts_) machine.quality = {};
}

}  // namespace bulwark::testkit::detail
