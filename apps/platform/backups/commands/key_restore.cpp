// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "admin/backup_file.hpp"
#include "admin/job_admin_service_name.hpp"
#include "admin/json_fields.hpp"
#include "backup/key_export.hpp"
#include "backup_actions.hpp"
#include "bulwark/actors/stored_message.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "cli/part_command.hpp"
#include "core/data/collection_rules.hpp"
#include "frontends/json_text.hpp"
#include "log/random_not_zero.hpp"
#include "opened_archive.hpp"
#include "os/work_folder.hpp"
#include "parts/keys/key_admin_messages.hpp"
#include "storage/rocks_engine.hpp"

namespace bulwark::backups {

namespace {

namespace data = consensus::key_data;
using cluster::exit_code, cluster::failure;
using consensus::keys::collection, consensus::keys::collection_kind;
using nlohmann::ordered_json;

/// With one more state or item, this fits into a request in Base64.
constexpr std::size_t restore_batch_bytes = 64u << 10, restore_batch_steps = 128;
constexpr std::size_t conflicts_max = 10'000;

/// Replaces the bytes that are not UTF-8, which JSON cannot have.
ordered_json as_text(const std::string& name) {
  return ordered_json::parse(cluster::compact(ordered_json(name)));
}

/// Sends the messages that restore keys. Those for different keys travel together.
class key_restorer {
 public:
  key_restorer(const cluster::common_options& common, ordered_json request)
      : common_{common}, request_(std::move(request)) {}

  /// A reminder that is overdue has probably run since the restore point, so it is left out.
  void restore(const consensus::saved_key& key) {
    data::restore_key start{with_schema(key.state)};
    for (const auto& reminder : key.alarms) {
      if (reminder.name.empty()) continue;
      if (reminder.due_ms > unix_ms())
        start.alarms.push_back({reminder.name, reminder.due_ms});
      else
        ++overdue_reminders;
    }
    add({.key = key.name, .start = {std::move(start)}});
    for (const auto& header : key.collections) {
      if (header.kind == collection_kind::items) restore_items(key, header);
      if (header.kind == collection_kind::file) restore_file(key, header);
    }
  }

  void flush() {
    if (steps_.empty()) return;
    const auto sent = std::exchange(steps_, {});
    step_bytes_ = 0;
    request_["steps"] = ordered_json::parse(json_text_of(as_json(byte_string{pack(sent).bytes})));
    const auto reply = ask_part(common_, key_admin_name, request_);
    if (const std::string problem = reply.at("problem"); !problem.empty())
      throw failure{exit_code::unhealthy, problem};
    for (const auto& conflict : reply.at("conflicts"))
      conflicts[sent.at(conflict.at("step")).key] = conflict.at("error");
    if (conflicts.size() > conflicts_max) throw conflict_error();
  }

  [[nodiscard]] failure conflict_error() const {
    const auto& [key, error] = *conflicts.begin();
    const auto others = conflicts.size() == 1 ? "" : " and " + std::to_string(conflicts.size() - 1) + " more";
    return {exit_code::unhealthy,
            "the key \"" + cluster::one_line(key) + '"' + others + " cannot be restored: " + error,
            "`bulwark keys find` shows which key has the value now; change or delete that, and run the "
            "command again"};
  }

  std::uint64_t overdue_reminders = 0;
  /// Maps the keys that were left as they are, because another key has one of their unique values, to the
  /// error.
  std::map<std::string, std::string> conflicts;

 private:
  void restore_items(const consensus::saved_key& key, const collection& header) {
    data::restore_items batch{header};
    std::size_t size = 0;
    const auto send = [&] {
      add({.key = key.name, .items = {std::exchange(batch, {header})}});
      size = 0;
    };
    key.visit_elements(header, [&](const data::found_element& element) {
      auto value = with_schema(element.value);
      if (size > 0 && size + value.size() > restore_batch_bytes) send();
      size += value.size() + consensus::keys::element_overhead_bytes;
      batch.items[element.position] = std::move(value);
      batch.stored_ms[element.position] = element.stored_ms;
    });
    send();
  }

  void restore_file(const consensus::saved_key& key, const collection& header) {
    data::file_step step{.name = header.name,
                         .upload = consensus::random_not_zero(),
                         .content_type = header.content_type,
                         .stored_ms = header.stored_ms};
    key.visit_elements(header, [&](const data::found_element& element) {
      step.bytes = element.value.bytes;
      if (step.bytes.size() < consensus::keys::file_chunk_bytes) return;
      add({.key = key.name, .chunk = {step}});
      step.bytes.clear();
      ++step.chunks_before;
    });
    step.action = data::file_action::finish;
    add({.key = key.name, .chunk = {step}});
  }

  /// The messages of one request run at the same time, so it has only one for each key.
  void add(restore_step step) {
    const auto size = pack(step).bytes.size();
    if (!steps_.empty() && (steps_.back().key == step.key || steps_.size() == restore_batch_steps ||
                            step_bytes_ + size > restore_batch_bytes))
      flush();
    if (conflicts.contains(step.key)) return;
    step_bytes_ += size;
    steps_.push_back(std::move(step));
  }

  const cluster::common_options& common_;
  ordered_json request_;
  std::vector<restore_step> steps_;
  std::size_t step_bytes_ = 0;
};

/// A key that came later may have given up the value that was in the way.
void retry_conflicts(key_restorer& restorer, const consensus::saved_keys& saved, const std::string& service) {
  const auto overdue_reminders = restorer.overdue_reminders;
  while (!restorer.conflicts.empty()) {
    const auto waiting = std::exchange(restorer.conflicts, {});
    for (const auto& entry : waiting)
      static_cast<void>(saved.visit(service, entry.first, [&](const consensus::saved_key& key) {
        if (key.name == entry.first) restorer.restore(key);
      }));
    restorer.flush();
    if (restorer.conflicts.size() == waiting.size()) break;
  }
  restorer.overdue_reminders = overdue_reminders;
}

/// Returns the backup file, and the time of its restore point if it has one.
std::pair<std::string, ordered_json> provide_backup(const program_data& program,
                                                    const cluster::restore_request& request,
                                                    const cluster::work_folder& work) {
  if (!request.is_from_archive() && request.time_ms)
    throw failure{exit_code::usage, "--to-time needs an archive and its --key-file"};
  if (!request.is_from_archive()) return {request.archive.location, nullptr};
  opened_archive archive{program, request};
  archive.extract(work / "rows", work / "backup");
  return {work / "backup", cluster::time_text(archive.point().name.time_ms)};
}

}  // namespace

void restore_keys(const program_data& program, const cluster::common_options& common,
                  const reading_options& options, const key_selection& selection) {
  const std::string stable_name =
      ask_part(common, key_admin_name, {{"action", "describe"}, {"service", selection.service}})
          .at("stable_name");
  const cluster::work_folder work{options.work_path()};
  const auto [file, time] = provide_backup(program, options.request, work);
  cluster::backup_file backup{file};
  const consensus::saved_keys saved{
      backup.reader(),
      {consensus::rows::make_rocks_engine({}), &consensus::system_files(), work / "keys", "restore"},
      consensus::saved_keys::content::everything};
  key_restorer restorer{common,
                        {{"action", "restore"},
                         {"service", selection.service},
                         {"key", as_text(selection.key)},
                         {"prefix", as_text(selection.prefix.value_or(""))},
                         {"to_time", time.is_null() ? "" : time}}};
  std::uint64_t count = 0;
  const auto visit = [&](const consensus::saved_key& key) {
    if (!selection.prefix && key.name != selection.key) return;
    ++count;
    if (!selection.only_lists) return restorer.restore(key);
    if (!common.json) std::cout << cluster::one_line(key.name) << '\n';
  };
  try {
    static_cast<void>(saved.visit(stable_name, selection.prefix.value_or(selection.key), visit));
    restorer.flush();
    retry_conflicts(restorer, saved, stable_name);
  } catch (const failure& cause) {
    if (restorer.conflicts.size() > conflicts_max) throw;
    throw failure{cause.code(), cause.what(),
                  "some keys may be restored, the last of them in part; it is safe to run the command again"};
  }
  if (!restorer.conflicts.empty()) throw restorer.conflict_error();
  const auto origin = time.is_null() ? file : "the restore point of " + time.get<std::string>();
  if (count == 0)
    throw failure{exit_code::unhealthy, origin + " has no such key in " + selection.service,
                  "choose an earlier --to-time"};
  print_reply(
      common, {{"keys", count}, {"time", time}, {"overdue_reminders", restorer.overdue_reminders}}, [&] {
        std::cout << (selection.only_lists ? "would restore " : "restored ") << count
                  << (count == 1 ? " key" : " keys") << " from " << origin << '\n';
        if (restorer.overdue_reminders > 0)
          std::cout << "left out " << restorer.overdue_reminders << " reminders whose time has passed\n";
      });
}

}  // namespace bulwark::backups
