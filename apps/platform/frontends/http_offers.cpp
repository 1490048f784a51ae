// SPDX-License-Identifier: BSD-3-Clause
#include <charconv>
#include <random>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/error_names.hpp"
#include "bulwark/parts/http_front.hpp"

namespace bulwark {

namespace {

/// Throws json_mismatch.
std::int64_t number_in_query(const http_call& call, const std::string& name, std::int64_t least,
                             std::int64_t most) {
  const auto found = call.query.find(name);
  if (found == call.query.end()) return 0;
  const auto& text = found->second;
  std::int64_t number = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (code == std::errc{} && end == text.data() + text.size() && number >= least && number <= most)
    return number;
  throw json_mismatch{name,
                      "expected a whole number, " + std::to_string(least) + " to " + std::to_string(most)};
}

std::string drawn_job_id() {
  std::random_device source;
  std::string id;
  while (id.size() < 32)
    for (std::uint32_t bits = source(), left = 8; left > 0; --left, bits >>= 4)
      id += "0123456789abcdef"[bits & 15];
  return id;
}

constexpr std::int64_t century_ms = 100LL * 366 * 24 * 3600 * 1000;

later<json_value> submit_by_http(const job_queue& all, const detail::job_in_json& kind,
                                 const http_call& call) {
  using std::chrono::milliseconds;
  const auto id = call.idempotency_key.empty() ? drawn_job_id() : call.idempotency_key;
  const submit_options options{
      .after = milliseconds{number_in_query(call, "after_ms", 0, century_ms)},
      .every = milliseconds{number_in_query(call, "every_ms", 0, century_ms)},
      .priority = static_cast<std::int32_t>(number_in_query(call, "priority", INT32_MIN, INT32_MAX))};
  return all.submit_packed(id, kind.kind, kind.read_input(call.body), options).then([id](bool is_new) {
    return json_value{json_value::object{{"id", {id}}, {"is_new", {is_new}}}};
  });
}

later<json_value> show_by_http(const job_queue& all, const detail::job_in_json& kind, const http_call& call) {
  const std::chrono::milliseconds wait{number_in_query(call, "wait_ms", 0, 5000)};
  const auto tell = [name = kind.kind, write = kind.write_output](
                        const consensus::jobs::job& one) -> caf::expected<json_value> {
    if (!detail::is_job_of_kind(one.kind, name))
      return caf::make_error(job_error::no_such_job, std::string{"this is a job of another kind"});
    json_value::object told{{"id", {one.id}},
                            {"state", {std::string{to_string(one.state)}}},
                            {"tries", as_json(one.tries)},
                            {"problem", {one.problem}}};
    try {
      if (one.state == consensus::jobs::job_state::done) told.push_back({"result", write(one.output)});
    } catch (const std::runtime_error& problem) {
      return caf::make_error(caf::sec::unexpected_response, std::string{problem.what()});
    }
    return json_value{std::move(told)};
  };
  auto now = all.find(call.key).then(tell);
  if (wait == wait.zero()) return now;
  return all.packed_result(call.key, kind.kind, wait)
      .otherwise([](const caf::error&) { return packed{}; })
      .reads_only()
      .then([now](const packed&) { return now; });
}

}  // namespace

caf::actor detail::offered(const caf::expected<caf::actor>& found, const std::string& name) {
  if (!found)
    throw std::invalid_argument{"\"" + name + "\" cannot be offered: " + error_sentence(found.error())};
  return *found;
}

std::vector<http_route> detail::job_routes(const job_queue& all, const job_in_json& kind) {
  const auto with = [](json_value::object fields) {
    return schema_with("object", {{"properties", {std::move(fields)}}});
  };
  const auto text = json_schema<std::string>();
  return {{.path = "/jobs/" + kind.kind,
           .request_schema = kind.input_schema,
           .answer_schema = with({{"id", text}, {"is_new", json_schema<bool>()}}),
           .query_names = {"after_ms", "every_ms", "priority"},
           .takes_idempotency_key = true,
           .call = [all, kind](const http_call& call) { return submit_by_http(all, kind, call); }},
          {.method = "GET",
           .path = "/jobs/" + kind.kind + "/{key}",
           .answer_schema = with({{"id", text},
                                  {"state", text},
                                  {"tries", json_schema<std::uint32_t>()},
                                  {"problem", text},
                                  {"result", kind.output_schema}}),
           .query_names = {"wait_ms"},
           .call = [all, kind](const http_call& call) { return show_by_http(all, kind, call); }}};
}

}  // namespace bulwark
