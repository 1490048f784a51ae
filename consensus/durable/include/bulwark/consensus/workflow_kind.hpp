// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/consensus/application_part.hpp"
#include "bulwark/consensus/quota.hpp"
#include "bulwark/consensus/workflow.hpp"

namespace bulwark {

struct workflow_options {
  /// How many workflows of this kind a node executes at once. Waiting workflows do not count.
  std::uint32_t workers = 16;
};

struct workflow_storage_options {
  /// How long a finished workflow and its ID are kept. Time during which the cluster is down does not count.
  duration retention = std::chrono::hours{24};
  std::uint64_t bytes_max = no_quota;  ///< At this size, no workflow can start, but the others can finish.
  bool indexes_tags = false;           ///< Without the index, a search for a tag reads all workflows.
};

namespace detail {

/// Converts the values of one type between JSON and their stored form. The functions may throw.
struct json_codec {
  std::string name;
  json_value (*schema)();
  packed (*read)(const json_value&);
  json_value (*write)(const packed&);
};

template <class T>
json_codec json_codec_for() {
  return {job_kind_name<T>(), [] { return json_schema<T>(); },
          [](const json_value& value) { return pack_result(from_json<T>(value)); },
          [](const packed& value) { return as_json(unpack_result<T>(without_schema(value))); }};
}

struct workflow_types {
  json_codec input;
  json_codec result;
  std::vector<json_codec> signals;
};

template <class Input, class... Signals>
workflow_types workflow_types_for() {
  return {
      json_codec_for<Input>(), json_codec_for<bulwark::answer_to<Input>>(), {json_codec_for<Signals>()...}};
}

}  // namespace detail

/// Holds the function and the options for workflows with one type of input. Create it with workflow_for().
struct workflow_kind {
  detail::workflow_types types;
  workflow_options options;
  std::function<packed(workflow& flow, const packed& input)> function;
};

/// Defines the workflow `function(workflow&, const Input&)`, which returns the `answer` type of its input.
/// The kind is named after `Input`, as a job is. List the `Signals` that the command `workflows signal`
/// should accept.
template <class Input, class... Signals, class Function>
[[nodiscard]] workflow_kind workflow_for(Function function, const workflow_options& options = {}) {
  using returned = std::invoke_result_t<const Function&, workflow&, const Input&>;
  static_assert(
      std::is_same_v<std::conditional_t<std::is_void_v<returned>, done, returned>, answer_to<Input>>,
      "the workflow's return type must match the `answer` type of its input");
  const auto run = [function = std::move(function)](workflow& flow, const packed& input) {
    if constexpr (std::is_void_v<returned>) {
      function(flow, flow.read<Input>(input));
      return packed{};
    } else {
      return detail::pack_result(function(flow, flow.read<Input>(input)));
    }
  };
  return {detail::workflow_types_for<Input, Signals...>(), options,
          detail::shared_function<packed(workflow&, const packed&)>::of(run)};
}

namespace consensus {

/// Returns the states and actors that run workflows. Applications use durable_workflows(), which adds the
/// command and the metrics.
[[nodiscard]] application_part workflow_service(const std::vector<workflow_kind>& kinds,
                                                const workflow_storage_options& options);

}  // namespace consensus

}  // namespace bulwark
