// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <deque>
#include <mutex>
#include <string>
#include <variant>
#include <vector>

#include "bulwark/actors/core/time.hpp"
#include "bulwark/actors/core/trace_context.hpp"

namespace bulwark::request_tracing {

/// The values are those of OTLP.
enum class span_kind : std::uint8_t { internal = 1, server = 2, client = 3, consumer = 5 };

struct span_attribute {
  const char* key;  ///< This is a literal from OpenTelemetry's semantic conventions.
  std::variant<std::string, std::int64_t> value;
};

struct span_text {
  std::string name{};
  std::string detail{};
  std::string error{};                       ///< This is empty unless the span has failed.
  std::vector<span_attribute> attributes{};  ///< Only the export uses these.
};

struct span_record {
  trace_context context{};
  std::uint64_t parent = 0;
  span_kind kind = span_kind::internal;
  span_text text{};
  std::chrono::system_clock::time_point start{};
  duration length{};

  /// Returns whether this is an HTTP request or an attempt of a job or of a workflow's step.
  [[nodiscard]] bool is_entry() const { return kind == span_kind::server || kind == span_kind::consumer; }
};

struct trace_options {
  bool is_enabled = true;
  double sample_ratio = 0.01;
  duration slow = std::chrono::milliseconds{100};
  bool is_exported = false;
};

/// Keeps the recent spans of a process in bounded buffers. It is thread-safe.
class span_store {
 public:
  [[nodiscard]] static span_store& of_process();

  void add(span_record span);

  /// Returns up to 1000 spans of one trace.
  [[nodiscard]] std::vector<span_record> spans_of(const std::string& trace_id) const;
  /// Returns up to 100 slow or failed entry spans, the newest first.
  [[nodiscard]] std::vector<span_record> notable_requests() const;

  /// Removes the oldest spans from the export queue.
  [[nodiscard]] std::vector<span_record> take_for_export(std::size_t count_max);

  trace_options options;  ///< Change the options only before the application's actors start.
  std::atomic<std::uint64_t> dropped_exports{0};

 private:
  mutable std::mutex mutex_;
  /// Slow and failed spans have their own buffer, so that ordinary traffic does not displace them.
  std::deque<span_record> notable_, ordinary_, unexported_;
};

}  // namespace bulwark::request_tracing
