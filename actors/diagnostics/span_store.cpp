// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/span_store.hpp"

#include "bulwark/actors/simulated_process.hpp"

namespace bulwark::request_tracing {

namespace {

constexpr std::size_t buffered_spans_max = 8192;
constexpr std::size_t span_text_bytes_max = 300;
constexpr std::size_t spans_of_trace_max = 1000;
constexpr std::size_t listed_requests_max = 100;

/// Returns false if the oldest span had to go.
bool push_bounded(std::deque<span_record>& buffer, span_record span) {
  buffer.push_back(std::move(span));
  if (buffer.size() <= buffered_spans_max) return true;
  buffer.pop_front();
  return false;
}

}  // namespace

span_store& span_store::of_process() { return process_local<span_store>(); }

void span_store::add(span_record span) {
  for (auto* text : {&span.text.name, &span.text.detail, &span.text.error})
    if (text->size() > span_text_bytes_max) *text = text->substr(0, span_text_bytes_max);
  const bool is_notable = span.length >= options.slow || !span.text.error.empty();
  const std::lock_guard guard{mutex_};
  if (options.is_exported && (is_notable || span.context.is_sampled) && !push_bounded(unexported_, span))
    ++dropped_exports;
  push_bounded(is_notable ? notable_ : ordinary_, std::move(span));
}

std::vector<span_record> span_store::spans_of(const std::string& trace_id) const {
  const auto wanted = parse_traceparent("00-" + trace_id + "-0000000000000001-00");
  std::vector<span_record> found;
  const std::lock_guard guard{mutex_};
  for (const auto* buffer : {&notable_, &ordinary_})
    for (const auto& span : *buffer)
      if (span.context.trace_high == wanted.trace_high && span.context.trace_low == wanted.trace_low &&
          found.size() < spans_of_trace_max)
        found.push_back(span);
  return found;
}

std::vector<span_record> span_store::notable_requests() const {
  std::vector<span_record> found;
  const std::lock_guard guard{mutex_};
  for (auto span = notable_.rbegin(); span != notable_.rend() && found.size() < listed_requests_max; ++span)
    if (span->is_entry()) found.push_back(*span);
  return found;
}

std::vector<span_record> span_store::take_for_export(std::size_t count_max) {
  std::vector<span_record> batch;
  const std::lock_guard guard{mutex_};
  for (; !unexported_.empty() && batch.size() < count_max; unexported_.pop_front())
    batch.push_back(std::move(unexported_.front()));
  return batch;
}

}  // namespace bulwark::request_tracing
