// SPDX-License-Identifier: BSD-3-Clause
#include "trace_export.hpp"

#include <charconv>
#include <fstream>
#include <nlohmann/json.hpp>

#include "admin/json_fields.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/part_metrics.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/span_store.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "bulwark/parts/http_client.hpp"
#include "bulwark/supervision/actor_child.hpp"
#include "frontends/client/parsed_url.hpp"
#include "frontends/client/response_rules.hpp"
#include "frontends/url_text.hpp"

namespace bulwark {

namespace {

using request_tracing::span_record;
using request_tracing::span_store;

constexpr duration export_interval = std::chrono::milliseconds{500};
constexpr std::size_t export_batch_max = 512;

struct trace_settings {
  bool is_enabled = true;
  double sample_ratio = request_tracing::trace_options{}.sample_ratio;
  std::uint32_t slow_ms = request_tracing::trace_options{}.slow / std::chrono::milliseconds{1};
  std::string endpoint, headers_file;
};

nlohmann::json otlp_attribute(const char* key, const std::string& value) {
  return {{"key", key}, {"value", {{"stringValue", value}}}};
}

nlohmann::json otlp_attribute(const char* key, std::int64_t value) {
  return {{"key", key}, {"value", {{"intValue", std::to_string(value)}}}};
}

nlohmann::json otlp_span(const span_record& span) {
  const auto nanoseconds = [](auto time) {
    return std::to_string(time.time_since_epoch() / std::chrono::nanoseconds{1});
  };
  constexpr int status_error = 2;
  nlohmann::json encoded{{"traceId", span.context.trace_id()},
                         {"spanId", request_tracing::span_id_text(span.context.span)},
                         {"name", span.text.name},
                         {"kind", static_cast<int>(span.kind)},
                         {"startTimeUnixNano", nanoseconds(span.start)},
                         {"endTimeUnixNano", nanoseconds(span.start + span.length)}};
  if (span.parent != 0) encoded["parentSpanId"] = request_tracing::span_id_text(span.parent);
  if (!span.text.detail.empty())
    encoded["attributes"].push_back(otlp_attribute("bulwark.detail", span.text.detail));
  for (const auto& attribute : span.text.attributes) {
    const std::string_view key = attribute.key;
    encoded["attributes"].push_back(
        std::visit([&](const auto& value) { return otlp_attribute(attribute.key, value); }, attribute.value));
    // The conventions name a client's span after its method alone, and count its 4xx as an error.
    if (key == "url.full") encoded["name"] = span.text.name.substr(0, span.text.name.find(' '));
    if (key == "error.type") encoded["status"] = {{"code", status_error}};
  }
  if (!span.text.error.empty()) encoded["status"] = {{"code", status_error}, {"message", span.text.error}};
  return encoded;
}

std::string otlp_body(const std::vector<span_record>& spans, std::uint32_t node) {
  nlohmann::json body;
  auto& resource = body["resourceSpans"][0];
  resource["resource"]["attributes"] =
      nlohmann::json::array({otlp_attribute("service.name", cluster::program_name()),
                             otlp_attribute("service.instance.id", 'n' + std::to_string(node))});
  auto& scope = resource["scopeSpans"][0];
  scope["scope"]["name"] = "bulwark";
  for (const auto& span : spans) scope["spans"].push_back(otlp_span(span));
  return cluster::compact(body);
}

/// Returns the number of spans that the collector has rejected. An error is a refusal unless OTLP allows a
/// retry.
caf::expected<std::uint64_t> read_export_response(const incoming_response& response) {
  const auto status = response.status;
  if (status == 429 || (status >= 502 && status <= 504))
    return fronts::error_of_status(response, "the collector");
  if (status / 100 != 2)
    return caf::make_error(detail::http_error::call_rejected,
                           "the collector responded with status " + std::to_string(status));
  const auto body = nlohmann::json::parse(response.body, nullptr, false);
  if (!body.contains("partialSuccess")) return std::uint64_t{0};
  const auto& partial = body.at("partialSuccess");
  auto rejected = cluster::field<std::uint64_t>(partial, "rejectedSpans").value_or(0);
  if (const auto digits = cluster::field<std::string>(partial, "rejectedSpans"))
    std::from_chars(digits->data(), digits->data() + digits->size(), rejected);
  const auto message = cluster::field<std::string>(partial, "errorMessage").value_or("");
  if (rejected > 0 || !message.empty())
    complain("otlp",
             "the collector has rejected " + std::to_string(rejected) + " spans: " + message.substr(0, 300));
  return rejected;
}

void export_next_batch(service_actor* self, const outgoing_request& prototype, std::uint32_t node) {
  static const auto& client = *new http_client{http_client_options{}};
  auto& store = span_store::of_process();
  publish_part_metrics("otlp", {{"bulwark_spans_dropped_total", "Spans that could not be exported.", "", "",
                                 static_cast<double>(store.dropped_exports)}});
  const auto spans = store.take_for_export(export_batch_max);
  const auto proceed = [=](duration delay) {
    detail::wait_then(self, delay, [=] { export_next_batch(self, prototype, node); });
  };
  if (spans.empty()) return proceed(export_interval);
  auto request = prototype;
  request.body = otlp_body(spans, node);
  const retry_options retries{
      .delays = {.initial = export_interval, .max = std::chrono::seconds{10}, .jitter = 0.5},
      .is_repeatable = true};
  client.send(request)
      .reads_only()
      .then(read_export_response)
      .retry(retries)
      .start(self, [&store, proceed, count = spans.size()](const caf::expected<std::uint64_t>& rejected) {
        store.dropped_exports += rejected ? std::min<std::uint64_t>(*rejected, count) : count;
        if (rejected) return proceed(count == export_batch_max ? duration::zero() : export_interval);
        const auto problem = error_sentence(rejected.error());
        complain("otlp", "spans could not be exported: " + problem);
        proceed(std::max(export_interval, detail::retry_delay_in(problem)));
      });
}

caf::behavior export_spans(service_actor* self, const outgoing_request& prototype, std::uint32_t node) {
  export_next_batch(self, prototype, node);
  return {[](bool) {}};  // An actor without handlers would exit.
}

http_headers read_header_file(const std::string& file) {
  if (file.empty()) return {};
  std::ifstream input{file};
  if (!input) throw std::invalid_argument{"--otlp-headers-file: " + file + " cannot be read"};
  http_headers headers;
  for (std::string line; std::getline(input, line);) {
    std::string_view text = line;
    if (text.starts_with("\xEF\xBB\xBF")) text.remove_prefix(3);
    if (text.ends_with('\r')) text.remove_suffix(1);
    if (fronts::trim_blanks(text).empty()) continue;
    const auto name = fronts::trim_blanks(fronts::take_until(text, ':'));
    headers.emplace_back(name, fronts::trim_blanks(text));
    if (text.empty() || !headers.validate().empty())
      throw std::invalid_argument{"--otlp-headers-file: expected lines such as \"Name: value\" in UTF-8"};
  }
  return headers;
}

/// Makes the option call `check`, which throws std::invalid_argument, after it has stored its value.
application_option with_check(application_option option, const std::function<void()>& check) {
  option.set = [store = option.set, check](const std::string& value) {
    store(value);
    check();
  };
  return option;
}

}  // namespace

application_part trace_export() {
  const auto settings = std::make_shared<trace_settings>();
  const auto prepare = [settings](const services&) {
    span_store::of_process().options = {settings->is_enabled, settings->sample_ratio,
                                        std::chrono::milliseconds{settings->slow_ms},
                                        !settings->endpoint.empty()};
  };
  const auto children = [settings](const services& names) -> std::vector<child> {
    if (settings->endpoint.empty()) return {};
    const fronts::parsed_url url{settings->endpoint};
    const outgoing_request prototype{
        .method = "POST",
        .url = url.target == "/" ? url.origin() + "/v1/traces" : settings->endpoint,
        .headers = read_header_file(settings->headers_file),
        .accepts_any_status = true};
    return {actor_child("otlp-exporter", export_spans, prototype, names.node())};
  };
  const auto check = [settings] {
    if (!(settings->sample_ratio >= 0 && settings->sample_ratio <= 1))
      throw std::invalid_argument{"expected 0 to 1"};
    if (!settings->endpoint.empty()) static_cast<void>(fronts::parsed_url{settings->endpoint});
  };
  return {.prepare = prepare,
          .children = children,
          .commands = {{"trace", "List slow and failed requests, or show the waterfall of a trace",
                        run_trace_command}},
          .options = {bind_option("tracing", settings->is_enabled,
                                  "trace requests (default); --tracing=false turns that off"),
                      with_check(bind_option("trace-sample", settings->sample_ratio,
                                             "share of the requests that are traced in full, 0 to 1"),
                                 check),
                      bind_option("trace-slow-ms", settings->slow_ms,
                                  "requests that take this long are kept even if they are not sampled"),
                      with_check(bind_option("otlp-endpoint", settings->endpoint,
                                             "URL of a collector that accepts OTLP over HTTP"),
                                 check),
                      bind_option("otlp-headers-file", settings->headers_file,
                                  "file with headers for the collector, one \"Name: value\" per line")}};
}

}  // namespace bulwark
