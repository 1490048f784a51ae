// SPDX-License-Identifier: BSD-3-Clause
#include <filesystem>
#include <fstream>
#include <functional>
#include <unordered_map>

#include "admin/cluster_contact.hpp"
#include "admin/job_admin_service_name.hpp"
#include "bulwark/actors/byte_string.hpp"
#include "cli/part_command.hpp"
#include "core/data/record_indexer.hpp"
#include "frontends/json_text.hpp"
#include "key_admin_messages.hpp"
#include "key_transfers.hpp"
#include "value_from_json.hpp"

namespace bulwark {

namespace {

using cluster::exit_code, cluster::failure;

/// In Base64, this fits into one request to a remote cluster. A larger state travels alone.
constexpr std::size_t import_batch_bytes = 40u << 10;
constexpr std::size_t import_line_bytes_max = 8u << 20;

/// Reads the lines of a file as people save it, and turns each into a state of the service.
class import_reader {
 public:
  import_reader(const std::string& file, form_ptr schema)
      : file_{file}, input_{file, std::ios::binary}, schema_{std::move(schema)} {
    if (!std::filesystem::is_regular_file(file) || !input_)
      throw failure{exit_code::usage, file + " is not a readable file",
                    "it is read twice, so it cannot be a pipe"};
  }

  /// Returns nothing at the end.
  std::optional<imported_key> next() {
    while (const auto line = next_line()) {
      if (line->find_first_not_of(" \t\r") == std::string_view::npos) continue;
      try {
        return parse(read_json(*line));
      } catch (const json_mismatch& problem) {
        throw bad_line(problem.what());
      }
    }
    return std::nullopt;
  }

  [[nodiscard]] failure bad_line(const std::string& problem) const {
    return {exit_code::unhealthy, file_ + ", line " + std::to_string(line_number_) + ": " + problem};
  }

 private:
  std::optional<std::string_view> next_line() {
    ++line_number_;
    input_.getline(buffer_.data(), std::ssize(buffer_));
    if (input_.bad()) throw bad_line("the file cannot be read");
    if (input_.fail() && input_.eof()) return std::nullopt;
    if (input_.fail()) throw bad_line("it is longer than 8 MiB; expected one JSON object in each line");
    std::string_view line{buffer_.data(), static_cast<std::size_t>(input_.gcount()) - (input_.eof() ? 0 : 1)};
    if (line.starts_with("\xff\xfe") || line.starts_with("\xfe\xff"))
      throw bad_line("the file is in UTF-16; save it as UTF-8");
    // Files that were joined have a byte order mark at the beginning of each.
    if (line.starts_with("\xef\xbb\xbf")) line.remove_prefix(3);
    return line;
  }

  [[nodiscard]] imported_key parse(const json_value& json) const {
    const auto* const key = detail::find_member(json, "key");
    const auto* const state = detail::find_member(json, "state");
    if (!key || !state || std::get<json_value::object>(json.is).size() != 2)
      throw json_mismatch{R"(expected an object with only "key" and "state")"};
    imported_key parsed{line_number_};
    std::string_view field = "key";
    try {
      parsed.key.bytes = exact_text_from_json(*key);
      if (parsed.key.bytes.empty() || parsed.key.bytes.size() > consensus::keys::key_bytes_max)
        throw json_mismatch{"expected 1 to 255 bytes"};
      field = "state";
      parsed.state.bytes = stored_value_from_json(schema_->root(), *state);
    } catch (json_mismatch& problem) {
      problem.within(field);
      throw;
    }
    return parsed;
  }

  const std::string file_;
  std::ifstream input_;
  const form_ptr schema_;
  std::string buffer_ = std::string(import_line_bytes_max + 1, '\0');
  std::uint64_t line_number_ = 0;
};

/// Remembers the line of each text by its hash, so the memory does not depend on the texts.
class first_lines {
 public:
  /// Returns the earlier line with this text, or 0.
  std::uint64_t add(std::string_view text, std::uint64_t line) {
    const auto [known, is_new] = lines_.try_emplace(std::hash<std::string_view>{}(text), line);
    return is_new ? 0 : known->second;
  }

 private:
  std::unordered_map<std::size_t, std::uint64_t> lines_;
};

std::uint64_t check_import(import_reader lines, const form_ptr& schema,
                           const consensus::keys::record_indexer& indexer, bool is_remote) {
  first_lines keys, unique_values;
  std::uint64_t count = 0;
  for (; const auto entry = lines.next(); ++count) {
    const packed state{schema->text(), entry->state.bytes};
    if (state.size() > consensus::keys::kept_bytes_max)
      throw lines.bad_line("the state takes " + std::to_string(state.size()) +
                           " bytes; expected at most 262144");
    if (is_remote && state.bytes.size() > import_batch_bytes)
      throw lines.bad_line("a state of more than 40 KiB can be imported only on a machine of the cluster");
    for (const auto& problem : indexer.list(state).problems) throw lines.bad_line("state: " + problem.text);
    if (const auto earlier = keys.add(entry->key.bytes, entry->line))
      throw lines.bad_line("line " + std::to_string(earlier) + " has the same key");
    for (const auto& value : indexer.unique_entries(state))
      if (const auto earlier = unique_values.add(value, entry->line))
        throw lines.bad_line("line " + std::to_string(earlier) + " has the same " +
                             field_list(*indexer.find(consensus::keys::index_of_entry(value))) +
                             ", which is declared unique");
  }
  return count;
}

/// Passes all keys of the file to `send`, in batches.
void for_each_batch(import_reader lines, const std::function<void(const std::vector<imported_key>&)>& send) {
  constexpr std::size_t entry_overhead_bytes = 48;
  std::vector<imported_key> batch;
  std::size_t batch_bytes = 0;
  while (auto entry = lines.next()) {
    const auto size = entry_overhead_bytes + entry->key.bytes.size() + entry->state.bytes.size();
    if (!batch.empty() && batch_bytes + size > import_batch_bytes) {
      send(std::exchange(batch, {}));
      batch_bytes = 0;
    }
    batch_bytes += size;
    batch.push_back(*std::move(entry));
  }
  if (!batch.empty()) send(batch);
}

}  // namespace

std::uint64_t import_key_file(const cluster::common_options& common, const std::string& service,
                              const std::string& file, bool only_checks) {
  const auto described = from_json<described_service>(
      read_json(ask_part(common, key_admin_name, {{"action", "describe"}, {"service", service}}).dump()));
  const auto schema = object_form::parse(described.schema.bytes);
  if (!schema) throw failure{exit_code::unhealthy, "the keyed service " + service + " has no state"};
  const consensus::keys::record_indexer indexer{unpack<std::vector<consensus::keys::index_definition>>(
      {described.index_form, described.indexes.bytes}, unknown_fields::ignore)};
  const auto count = check_import({file, schema}, schema, indexer,
                                  static_cast<bool>(cluster::resolve_cluster(common).contact()));
  const auto send = [&](const char* action, const std::vector<imported_key>& batch) {
    const auto reply = ask_part(common, key_admin_name,
                                {{"action", action},
                                 {"service", service},
                                 {"schema", schema->fingerprint()},
                                 {"states", nlohmann::ordered_json::parse(json_text_of(as_json(batch)))}});
    if (const std::string problem = reply.at("problem"); !problem.empty())
      throw failure{exit_code::unhealthy, file + ", " + problem};
  };
  if (indexer.has_unique_indexes()) for_each_batch({file, schema}, std::bind_front(send, "check_import"));
  if (only_checks) return count;
  for_each_batch({file, schema}, [&](const std::vector<imported_key>& batch) {
    try {
      send("import", batch);
    } catch (const failure& cause) {
      throw failure{cause.code(), cause.what(),
                    "the keys before line " + std::to_string(batch.front().line) +
                        " are imported; it is safe to import the file again"};
    }
  });
  return count;
}

}  // namespace bulwark
