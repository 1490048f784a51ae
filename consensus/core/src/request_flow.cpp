// SPDX-License-Identifier: BSD-3-Clause
#include "request_flow.hpp"

#include <algorithm>

namespace bulwark::consensus {

namespace {

constexpr duration leader_queue_time = std::chrono::milliseconds{200};
/// A few clients that each wait for their answer are no overload, however large their requests are.
constexpr std::size_t requests_always_admitted = 8;
/// New work leaves this share of each limit to the node's own requests.
constexpr std::size_t reserved_share = 16;
constexpr std::size_t weights_per_batch = 64, bytes_per_weight = 1024;

}  // namespace

request_flow::request_flow(const replica_options& options)
    : options_{options},
      window_{{.bytes_min = options.batch_bytes,
               .bytes_max = 16 * options.batch_bytes,
               .queue_time = leader_queue_time,
               .bytes_floor = options.batch_bytes / 16}} {}

std::size_t request_flow::weight_of(std::size_t payload_bytes) const {
  return 1 +
         std::max(payload_bytes * weights_per_batch / options_.batch_bytes, payload_bytes / bytes_per_weight);
}

bool request_flow::admit(const client_request& request, instant now) {
  const auto limit = [&](std::size_t whole) {
    return whole - (request.is_new_work ? whole / reserved_share : 0);
  };
  const auto open = writes_.requests + reads_.requests;
  if (open >= limit(options_.waiting_commands)) return false;
  if (open > 0 && open_bytes_ + request.payload.size() > limit(options_.waiting_bytes)) return false;
  auto& joined = queue_of(request.kind);
  if (request.is_new_work && !joined.admission.admits(joined.weight, options_.queue_time, now) &&
      joined.requests >= requests_always_admitted)
    return false;
  ++joined.requests;
  joined.weight += weight_of(request.payload.size());
  open_bytes_ += request.payload.size();
  return true;
}

void request_flow::finish(request_kind kind, std::size_t payload_bytes, bool is_done, instant now) {
  auto& left = queue_of(kind);
  --left.requests;
  left.weight -= weight_of(payload_bytes);
  open_bytes_ -= payload_bytes;
  left.admission.set_service_time(window_.base_time());
  left.admission.on_served(is_done ? weight_of(payload_bytes) : 0, left.weight, now);
}

request_flow::departure request_flow::on_write_sent(std::size_t payload_bytes, instant now) {
  in_flight_ += sizeof(command) + payload_bytes;
  return {now, in_flight_};
}

void request_flow::on_write_returned(const departure& sent, std::size_t payload_bytes, bool is_done,
                                     instant now) {
  in_flight_ -= sizeof(command) + payload_bytes;
  if (is_done) window_.on_acknowledged(sent.in_flight, sent.at, now);
}

}  // namespace bulwark::consensus
