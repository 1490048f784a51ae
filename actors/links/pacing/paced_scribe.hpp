// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <array>
#include <caf/io/all.hpp>
#include <memory>
#include <string>
#include <string_view>

#include "frame_pacer.hpp"
#include "links/tcp/frame_interceptor.hpp"
#include "runtime/basp.hpp"

namespace bulwark {

/// How frames leave and come by a connection without CAF's actor for connections.
struct ways_past_caf {
  std::shared_ptr<frame_pacer> output;
  std::shared_ptr<const frame_interceptor> taker;  ///< to be set by who has one
};

/// None if the connection is of another kind, or over. For the network's thread.
[[nodiscard]] std::shared_ptr<ways_past_caf> ways_of(caf::io::connection_handle connection);

/// The part of a connection between nodes that TCP, TLS and the simulation share. It sends CAF's frames
/// through a frame_pacer, handles the peer's pacing frames, and passes each complete frame to the interceptor
/// or to CAF's broker. It belongs to the network's thread.
class paced_scribe : public caf::io::scribe {
 public:
  paced_scribe(caf::io::network::multiplexer& backend, caf::io::connection_handle handle)
      : scribe{handle}, backend_{backend} {}

  /// CAF's broker has headers and payloads read in turn.
  bool consume(detail::host_of_caf* host, const void* bytes, std::size_t size) override;
  network_bytes& wr_buf() final { return output_; }
  network_bytes& rd_buf() final { return is_replaying_ ? replayed_ : read_buffer(); }
  /// What the actors of this turn have to say is written together.
  void flush() final;

 protected:
  /// A subclass must call the first in its constructor, and the second in its destructor.
  void open_output(frame_pacer::sink sink) { ways_->output = std::make_shared<frame_pacer>(std::move(sink)); }
  void close_output() { ways_->output->close(); }
  /// Lets ways_of() find this connection. Call it when reading begins.
  void register_ways();
  /// Passes everything to the sink, before a shutdown.
  void flush_all();

  /// Returns the buffer with the bytes that consume() is given.
  [[nodiscard]] virtual network_bytes& read_buffer() = 0;
  /// Returns the bytes that have arrived behind those, as far as they are known.
  [[nodiscard]] virtual std::string_view lookahead() { return {}; }

 private:
  enum class awaited : std::uint8_t { header, payload_for_broker, payload_for_taker, fragment };

  void write_output();
  void await(awaited next, std::size_t bytes);
  bool take_pacing_header(const pacing_header& header, detail::host_of_caf* host);
  bool take_fragment(std::string_view fragment, detail::host_of_caf* host);
  bool take_reassembled(std::string_view header, std::string_view payload, detail::host_of_caf* host);
  bool replay(std::string_view bytes, detail::host_of_caf* host);
  bool fail(detail::host_of_caf* host);

  caf::io::network::multiplexer& backend_;
  const std::shared_ptr<ways_past_caf> ways_ = std::make_shared<ways_past_caf>();
  network_bytes output_;
  bool is_flush_due_ = false;

  awaited awaited_ = awaited::header;
  std::shared_ptr<const frame_interceptor> taking_;  ///< It wants the payload that is due.
  std::size_t fragment_class_ = 0;
  std::array<std::string, paced_classes> reassembled_;
  network_bytes replayed_;
  bool is_replaying_ = false;
};

}  // namespace bulwark
