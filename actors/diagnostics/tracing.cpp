// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/tracing.hpp"

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/simulated_process.hpp"

namespace bulwark::request_tracing {

namespace {

/// Two streams, so that a trace ID depends on 128 random bits.
struct id_source {
  random_stream first{random_bits()}, second{random_bits()};
};

id_source& id_source_of_thread() {
  if (is_simulated()) return process_local<id_source>();
  thread_local id_source source;
  return source;
}

/// A span of this length may explain a good part of a slow request.
bool is_significant(duration length) { return length >= span_store::of_process().options.slow / 10; }

}  // namespace

span::span(const trace_context& parent, span_kind kind) : span{parent, steady_now(), kind} {}

span::span(const trace_context& parent, instant start, span_kind kind)
    : parent_{parent.span}, kind_{kind}, start_{start} {
  if (!parent && kind != span_kind::server && kind != span_kind::consumer) return;
  const auto& options = span_store::of_process().options;
  if (!options.is_enabled) return;
  if (!has_begun) has_begun = true;
  auto& ids = id_source_of_thread();
  context_ = parent;
  if (!parent) context_ = {ids.first() | 1, ids.second(), 0, ids.first.next01() < options.sample_ratio};
  context_.span = ids.first() | 1;
}

duration span::elapsed() const { return steady_now() - start_; }

void span::end(std::string_view name, const caf::error& error) const {
  if (context_) end(elapsed(), is_failure(error), [&] { return describe_outcome(std::string{name}, error); });
}

bool span::is_worth_keeping(duration length) const { return context_.is_sampled || is_significant(length); }

void span::record(duration length, span_text text) const {
  const auto now =
      is_simulated() ? simulated_process::current->system_time() : std::chrono::system_clock::now();
  const auto began = now - elapsed();
  span_store::of_process().add({context_, parent_, kind_, std::move(text), began, length});
}

void record_phase(const trace_context& parent, instant start, instant end, std::string_view name,
                  std::string_view detail) {
  if (!parent.is_sampled && !is_significant(end - start)) return;
  span{parent, start}.end(end - start, false, [&] {
    return span_text{std::string{name}, std::string{detail}};
  });
}

bool is_failure(const caf::error& error) { return error && outcome_of(error) != request_outcome::refused; }

span_text describe_outcome(std::string name, const caf::error& error) {
  if (is_failure(error)) return {std::move(name), {}, error_sentence(error)};
  // The text of a refusal is left out, because it often quotes the request.
  return {std::move(name), error ? "refused" : ""};
}

}  // namespace bulwark::request_tracing
