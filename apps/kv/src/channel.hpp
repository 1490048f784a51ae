// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <string_view>

#include "bulwark/actors/load_shedding.hpp"

namespace bulwark::kv {

/// A session's end of a client connection, over whatever transport. Thread-safe; never blocks.
class channel {
 public:
  virtual ~channel() = default;

  /// Sends behind what is still unsent. Ignored after `finish` or the end of the connection.
  virtual void send(std::string_view data) = 0;

  /// The session has done with so many bytes of input: that much more may be read.
  virtual void consumed(std::size_t bytes) = 0;

  /// Whether the client has taken too little of what was sent to be sent more. If so, `drained` of the sink
  /// will be called once that is over.
  virtual bool must_pause() = 0;

  /// How much longer the client must send nothing to have sent nothing for so long. Zero only if all that
  /// came was delivered and consumed.
  virtual std::chrono::milliseconds until_quiet(std::chrono::milliseconds pause) = 0;

  /// Sends this, and closes once everything is sent; the client sees the end of the stream, not a reset.
  /// If the client reads as fast as it is told, it sees that end together with the last reply: so it can know
  /// before it sends more.
  virtual void finish(std::string_view last = {}) = 0;
};

/// Where a connection delivers what happens to it. Called in one I/O thread, never concurrently; destroyed
/// with the connection.
class client_sink {
 public:
  virtual ~client_sink() = default;

  virtual void opened(std::shared_ptr<channel> connection) = 0;
  virtual void received(std::string data) = 0;
  virtual void input_ended() = 0;  ///< the client sends no more, but may still read
  virtual void drained() = 0;
  virtual void parted() = 0;  ///< it has got everything, and the end: only its own end is awaited
  virtual void closed() = 0;  ///< the last call
};

/// Counts the bytes that all clients together have in buffers.
class byte_budget {
 public:
  explicit byte_budget(std::size_t limit) : limit_{limit} {}

  /// Counts them in any case; false if there are too many now.
  bool take(std::size_t bytes) {
    constexpr std::size_t limit_near_memory_limit = 8u << 20;
    const auto taken = taken_.fetch_add(bytes, std::memory_order_relaxed) + bytes;
    return taken <= limit_ && (taken <= limit_near_memory_limit || !is_memory_short());
  }
  void give_back(std::size_t bytes) { taken_.fetch_sub(bytes, std::memory_order_relaxed); }
  [[nodiscard]] std::size_t taken() const { return taken_.load(std::memory_order_relaxed); }

 private:
  const std::size_t limit_;
  std::atomic<std::size_t> taken_{0};
};

struct channel_limits {
  std::size_t input_bytes_max;  ///< read ahead of the session; must hold the largest command and one read
  std::size_t output_bytes_pause;
  std::size_t output_bytes_max;
};

}  // namespace bulwark::kv
