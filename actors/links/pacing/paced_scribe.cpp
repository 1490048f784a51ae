// SPDX-License-Identifier: BSD-3-Clause
#include "paced_scribe.hpp"

#include <map>
#include <utility>

#include "bulwark/actors/simulated_process.hpp"

namespace bulwark {

namespace {

/// CAF numbers the connections of each network, and uses the numbers again. A network has one thread, which
/// simulated processes share.
thread_local std::map<std::pair<const simulated_process*, std::int64_t>, std::weak_ptr<ways_past_caf>>
    connections;

}  // namespace

std::shared_ptr<ways_past_caf> ways_of(caf::io::connection_handle connection) {
  const auto found = connections.find({simulated_process::current, connection.id()});
  return found == connections.end() ? nullptr : found->second.lock();
}

void paced_scribe::register_ways() {
  std::erase_if(connections, [](const auto& entry) { return entry.second.expired(); });
  connections.insert_or_assign({simulated_process::current, hdl().id()}, ways_);
}

// -- output

void paced_scribe::flush() {
  if (output_.empty() || std::exchange(is_flush_due_, true)) return;
  backend_.post([self = caf::intrusive_ptr<paced_scribe>{this}] {
    self->is_flush_due_ = false;
    self->write_output();
  });
}

void paced_scribe::write_output() {
  if (output_.empty()) return;
  ways_->output->write(traffic_class::messages,
                       {reinterpret_cast<const char*>(output_.data()), output_.size()}, steady_now());
  output_.clear();
}

void paced_scribe::flush_all() {
  write_output();
  ways_->output->flush(steady_now());
}

// -- input

void paced_scribe::await(awaited next, std::size_t bytes) {
  awaited_ = next;
  configure_read(caf::io::receive_policy::exactly(bytes));
}

bool paced_scribe::fail(detail::host_of_caf* host) {
  io_failure(host, caf::io::network::operation::read);
  return false;
}

bool paced_scribe::consume(detail::host_of_caf* host, const void* bytes, std::size_t size) {
  if (detached()) return false;
  const std::string_view came{static_cast<const char*>(bytes), size};
  switch (std::exchange(awaited_, awaited::header)) {
    case awaited::payload_for_broker: return scribe::consume(host, bytes, size);
    case awaited::payload_for_taker:
      await(awaited::header, frame_header_bytes);
      return std::exchange(taking_, nullptr)->take(came, host) || fail(host);
    case awaited::fragment: return take_fragment(came, host);
    case awaited::header: break;
  }
  if (size != frame_header_bytes) return scribe::consume(host, bytes, size);
  if (const auto pacing = pacing_header::parse(came)) return take_pacing_header(*pacing, host);
  if (payload_bytes_of(came) == 0) return scribe::consume(host, bytes, size);
  if (!ways_->taker || !ways_->taker->wants(came, lookahead())) {
    awaited_ = awaited::payload_for_broker;
    return scribe::consume(host, bytes, size);
  }
  taking_ = ways_->taker;
  await(awaited::payload_for_taker, payload_bytes_of(came));
  return true;
}

bool paced_scribe::take_pacing_header(const pacing_header& header, detail::host_of_caf* host) {
  if (!header.is_valid()) return fail(host);
  switch (header.type) {
    case pacing_header::kind::ping: ways_->output->on_ping(header.value, steady_now()); break;
    case pacing_header::kind::pong: ways_->output->on_pong(header.value, steady_now()); break;
    case pacing_header::kind::fragment:
      fragment_class_ = header.value;
      await(awaited::fragment, header.payload_bytes);
      break;
  }
  return true;
}

bool paced_scribe::take_fragment(std::string_view fragment, detail::host_of_caf* host) {
  const caf::intrusive_ptr<paced_scribe> keep_alive{this};
  auto& buffer = reassembled_[fragment_class_];
  buffer += fragment;
  await(awaited::header, frame_header_bytes);
  std::string_view rest = buffer;
  while (rest.size() >= frame_header_bytes && rest.size() - frame_header_bytes >= payload_bytes_of(rest)) {
    const auto payload = rest.substr(frame_header_bytes, payload_bytes_of(rest));
    if (!take_reassembled(rest.substr(0, frame_header_bytes), payload, host)) return false;
    rest.remove_prefix(frame_header_bytes + payload.size());
  }
  if (rest.size() < buffer.size()) buffer = std::string{rest};
  return true;
}

bool paced_scribe::take_reassembled(std::string_view header, std::string_view payload,
                                    detail::host_of_caf* host) {
  if (payload.empty()) return replay(header, host);
  if (const auto taker = ways_->taker; taker && taker->wants(header, payload))
    return taker->take(payload, host) || fail(host);
  return replay(header, host) && replay(payload, host);
}

bool paced_scribe::replay(std::string_view bytes, detail::host_of_caf* host) {
  const auto* const first = reinterpret_cast<const network_bytes::value_type*>(bytes.data());
  replayed_.assign(first, first + bytes.size());
  is_replaying_ = true;
  const bool goes_on = scribe::consume(host, replayed_.data(), replayed_.size());
  is_replaying_ = false;
  replayed_ = network_bytes{};
  return goes_on && !detached();
}

}  // namespace bulwark
