// SPDX-License-Identifier: BSD-3-Clause
#include "data_admin.hpp"

#include <bit>
#include <set>

#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/refuse.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "core/data/collection_rules.hpp"
#include "core/data/index_values.hpp"
#include "core/data/record_indexer.hpp"
#include "core/rows/reserved_rows.hpp"
#include "key_admin_messages.hpp"
#include "keyed/data_verifier.hpp"
#include "keyed/index_declarer.hpp"
#include "parts/admin_service.hpp"
#include "parts/stored_value_json.hpp"

namespace bulwark {

namespace {

using consensus::keys::service_table;

struct data_request {
  std::string action{}, service{};
  std::vector<std::string> conditions{}, null_fields{};
  std::string order_by{};
  bool is_descending = false;
  std::uint32_t limit = 100;
  std::string after{};  ///< This is the cursor of a query or of a verification.
  std::uint64_t schema = 0;
  std::vector<imported_key> states{};
  byte_string steps{};                     ///< This is a packed list of restore_step, for different keys.
  std::string key{}, prefix{}, to_time{};  ///< These describe a restore in the audit log.
};
BULWARK_FIELDS(data_request)

/// Says that another key has a unique value of the state in this restore_step.
struct restore_conflict {
  std::uint64_t step = 0;
  std::string error{};
};
BULWARK_FIELDS(restore_conflict)

/// Reads a text such as "total>=5".
detail::key_condition parse_condition(const std::string& text) {
  using detail::key_comparison;
  const auto sign = text.find_first_of("<=>");
  if (sign == 0 || sign == std::string::npos)
    throw json_mismatch{'"' + text + "\" is no condition; expected a field, one of = < <= > >=, and a value"};
  const bool is_inclusive = text[sign] != '=' && text[sign + 1] == '=';
  auto compares = key_comparison::equal;
  if (text[sign] == '<') compares = is_inclusive ? key_comparison::at_most : key_comparison::below;
  if (text[sign] == '>') compares = is_inclusive ? key_comparison::at_least : key_comparison::above;
  return {
      detail::reference_to(text.substr(0, sign)), compares, {}, text.substr(sign + (is_inclusive ? 2 : 1))};
}

later<json_value> find_by_command(const services& names, const data_request& request) {
  detail::untyped_query query{
      .is_descending = request.is_descending, .limit = request.limit, .after = request.after};
  for (const auto& text : request.conditions) query.conditions.push_back(parse_condition(text));
  for (const auto& field : request.null_fields) query.conditions.push_back({detail::reference_to(field)});
  if (!request.order_by.empty()) query.order = detail::reference_to(request.order_by);
  if (request.action == "count")
    return detail::count_matches(names, request.service, query).then([](std::uint64_t total) {
      return json_value{json_value::object{{"count", {total}}}};
    });
  return detail::find_packed(names, request.service, query)
      .then([](const consensus::key_scan::scan_reply& page) {
        json_value::list rows;
        for (const auto& found : page.keys)
          rows.push_back({json_value::object{{"key", {found.key}},
                                             {"bytes", as_json(found.state.size())},
                                             {"state", stored_value_as_json(found.state)}}});
        return json_value{json_value::object{{"keys", {std::move(rows)}}, {"next", {page.next}}}};
      });
}

json_value index_row(const consensus::keys::stored_index& index) {
  const auto& definition = index.definition;
  const bool is_complete = index.built == consensus::migration::all_shards;
  std::string kind = definition.is_unique ? "unique" : "index", state = is_complete ? "ready" : "building";
  if (definition.is_feed()) kind = "feed";
  if (index.is_removed) state = "removing";
  return {json_value::object{
      {"fields", definition.is_feed() ? json_value{} : json_value{field_list(definition)}},
      {"kind", {kind}},
      {"state", {state}},
      {"percent", as_json(100 * std::popcount(index.built) / 64)},
      {"problem", is_complete || index.problem.empty() ? json_value{} : json_value{index.problem}}}};
}

later<json_value> list_indexes(const service_table& found) {
  return consensus::keys::read_table(found.table, consensus::key_data::read_indexes{})
      .then([](const auto& report) {
        json_value::list rows;
        for (const auto& index : report.indexes) rows.push_back(index_row(index));
        return json_value{json_value::object{{"indexes", {std::move(rows)}}}};
      });
}

/// The command keeps the progress, so any node can take the next step.
later<json_value> verify_step(const service_table& found, const data_request& request) {
  using consensus::keys::verification;
  const auto describe = [](verification progress) {
    json_value::object fields{{"keys", {progress.keys}},
                              {"index_entries", {progress.index_entries}},
                              {"items", {progress.items}},
                              {"problems", as_json(std::exchange(progress.problems, {}))}};
    fields.push_back(
        {"next", {progress.tasks.empty() ? "" : consensus::keys::encode_cursor(pack(progress).bytes)}});
    return json_value{std::move(fields)};
  };
  if (request.after.empty()) return consensus::keys::begin_verification(found.table).then(describe);
  auto stored = pack(verification{});
  stored.bytes = consensus::keys::decode_cursor(request.after);
  auto progress = detail::read_result<verification>(stored);
  if (!progress) return progress.error();
  return consensus::keys::continue_verification(found.table, std::move(*progress)).then(describe);
}

/// Yields a problem if another key has the value of this entry.
later<std::string> check_unique_entry(const service_table& found, const imported_key& imported,
                                      const std::string& entry,
                                      const consensus::keys::index_definition& index,
                                      std::uint32_t waits = 0) {
  const auto explain = [=](const consensus::key_data::found_entries& owners) -> later<std::string> {
    if (owners.unbuilt != 0)
      return consensus::keys::wait_for_build(consensus::keys::describe_index(index), owners.unbuilt, waits)
          .then([=] { return check_unique_entry(found, imported, entry, index, waits + 1); });
    for (const auto& owner : owners.entries)
      if (owner.key != imported.key.bytes)
        return "line " + std::to_string(imported.line) + ": the key \"" + owner.key + "\" already has this " +
               field_list(index);
    return std::string{};
  };
  const consensus::key_data::find_entries query{
      .index = index.id, .from = entry, .to = consensus::rows::names_with(entry).to, .count = 2};
  return consensus::keys::read_table(found.table, query).then(explain);
}

/// Yields an empty string.
template <class Message>
later<std::string> write_to_key(const caf::expected<caf::actor>& key, const Message& message) {
  return ask(key, admin_timeout, message)
      .retry({.tries = 20, .is_repeatable = true})
      .within(admin_timeout - std::chrono::seconds{1})
      .then([](bool) { return std::string{}; });
}

later<json_value> first_problem(std::vector<later<std::string>> steps) {
  return when_all(std::move(steps)).then([](std::vector<std::string> problems) {
    std::erase(problems, "");
    return json_value{json_value::object{{"problem", {problems.empty() ? "" : problems.front()}}}};
  });
}

later<std::string> write_imported(const keyed_ref& keys, const imported_key& imported, const packed& state) {
  const auto explain = [line = imported.line](const caf::error& cause) {
    return "line " + std::to_string(line) + ": " + error_sentence(cause);
  };
  return write_to_key(keys[imported.key.bytes], consensus::key_data::replace_state{with_schema(state)})
      .otherwise(explain);
}

/// Writes the states, or checks their unique values. Yields the first problem, or an empty string.
later<json_value> import_states(const services& names, const service_table& found,
                                const data_request& request) {
  const auto& schema = found.declared->schema;
  if (!schema || schema->fingerprint() != request.schema)
    throw std::invalid_argument{
        "the nodes run programs with different states; wait until the deploy has ended"};
  const consensus::keys::record_indexer indexer{found.declared->indexes};
  std::vector<later<std::string>> steps;
  for (const auto& imported : request.states) {
    const packed state{schema->text(), imported.state.bytes, schema->fingerprint()};
    if (request.action == "import") {
      steps.push_back(write_imported(names.keyed(request.service), imported, state));
      continue;
    }
    for (const auto& entry : indexer.unique_entries(state))
      steps.push_back(
          check_unique_entry(found, imported, entry, *indexer.find(consensus::keys::index_of_entry(entry))));
  }
  return first_problem(std::move(steps));
}

later<json_value> restore_steps(const services& names, const data_request& request) {
  auto stored = pack(std::vector<restore_step>{});
  stored.bytes = request.steps.bytes;
  const auto steps = detail::read_result<std::vector<restore_step>>(stored);
  if (!steps) return steps.error();
  std::vector<later<std::string>> results;
  const auto conflicts = std::make_shared<std::vector<restore_conflict>>();
  for (const auto& step : *steps) {
    const auto explain = [key = step.key, is_start = !step.start.empty(), index = results.size(),
                          conflicts](const caf::error& cause) {
      const auto refusal = detail::refusal_in(cause);
      if (!is_start || !refusal || refusal->first != 409)
        return "the key \"" + one_line(key) + "\": " + error_sentence(cause);
      conflicts->push_back({index, refusal->second});
      return std::string{};
    };
    const auto send_all = [&](const auto& messages) {
      for (const auto& message : messages)
        results.push_back(write_to_key(names.keyed(request.service)[step.key], message).otherwise(explain));
    };
    send_all(step.start);
    send_all(step.items);
    send_all(step.chunk);
  }
  return first_problem(std::move(results)).then([conflicts](json_value reply) {
    std::get<json_value::object>(reply.is).push_back({"conflicts", as_json(*conflicts)});
    return reply;
  });
}

json_value describe_service(const consensus::keys::declared_data& declared) {
  auto indexes = pack(declared.indexes);
  return as_json(described_service{
      declared.service, {declared.schema ? declared.schema->schema() : ""}, indexes.form, {indexes.bytes}});
}

}  // namespace

std::optional<later<json_value>> administer_key_data(const services& names, const json_value& body) {
  const auto* const action = detail::find_member(body, "action");
  if (!action || !std::set<std::string>{"check_import", "count", "describe", "find", "import", "indexes",
                                        "restore", "verify"}
                      .contains(from_json<std::string>(*action)))
    return std::nullopt;
  const auto request = from_json<data_request>(body);
  if (request.service.starts_with("bulwark."))
    throw json_mismatch{"service", "it belongs to bulwark; `keys` lists those of the application"};
  if (request.action == "find" || request.action == "count") return find_by_command(names, request);
  const auto answer = [names, request](const service_table& found) -> later<json_value> {
    if (request.action == "describe") return describe_service(*found.declared);
    if (request.action == "restore") return restore_steps(names, request);
    if (request.action.ends_with("import")) return import_states(names, found, request);
    return request.action == "verify" ? verify_step(found, request) : list_indexes(found);
  };
  return consensus::keys::with_service(names, request.service, "this command", answer);
}

later<json_value::list> describe_collections(const services& names, const std::string& service,
                                             const std::string& key) {
  using consensus::keys::collection_kind;
  if (!consensus::is_upgrade_finalized()) return json_value::list{};
  const auto describe = [](const consensus::key_data::element_page& page) {
    json_value::list rows;
    for (const auto& header : page.collections) {
      if (header.kind == collection_kind::retired) continue;
      const bool is_file = header.kind != collection_kind::items;
      const std::string kind = header.kind == collection_kind::upload ? "upload"
                               : is_file                              ? "file"
                                                                      : "collection";
      rows.push_back({json_value::object{{"name", {header.name}},
                                         {"kind", {kind}},
                                         {"items", is_file ? json_value{} : json_value{header.count}},
                                         {"bytes", {is_file ? size_of_file(header) : header.bytes}}}});
    }
    return rows;
  };
  const auto read = [=](const service_table& found) {
    const auto shards = consensus::migration::mask_of(consensus::keys::shard_of(key));
    return consensus::keys::read_table(found.table,
                                       consensus::key_data::read_elements{.key = key, .shards = shards})
        .then(describe);
  };
  return consensus::keys::with_service(names, service, "this command", read);
}

}  // namespace bulwark
