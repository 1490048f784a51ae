// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "admin/json_fields.hpp"
#include "backup_actions.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "cli/part_command.hpp"
#include "node/audit/audit_machine.hpp"
#include "opened_archive.hpp"
#include "os/whole_file.hpp"
#include "os/work_folder.hpp"

namespace bulwark::backups {

namespace {

struct audit_arguments {
  std::string action, file;
  std::uint32_t since_s = 0, retention_s = 0, limit = 100;
  reading_options reading;
};

/// The log is limited to 8 MiB, so all of it fits into memory.
struct audit_listing {
  nlohmann::ordered_json entries = nlohmann::ordered_json::array();
  std::uint64_t retention_s = 0, dropped = 0;
};

audit_listing read_audit_pages(std::uint32_t since_s,
                               const std::function<nlohmann::json(const nlohmann::json&)>& read_page) {
  audit_listing listing;
  nlohmann::json request{
      {"do", "audit"},
      {"after", 0U},
      {"since_ms", since_s == 0 ? 0 : std::max<std::int64_t>(unix_ms() - std::int64_t{since_s} * 1000, 0)}};
  for (;;) {
    const auto page = read_page(request);
    listing.retention_s = page.at("retention_s");
    listing.dropped = page.at("dropped");
    if (page.at("entries").empty()) return listing;
    for (const auto& entry : page.at("entries")) {
      nlohmann::ordered_json row{{"number", entry.at("number")},
                                 {"time", cluster::time_text(entry.at("time_ms"))}};
      for (const auto* name : {"who", "via", "node", "action", "object", "outcome", "error"})
        row[name] = entry.at(name);
      listing.entries.push_back(std::move(row));
      request["after"] = entry.at("number");
    }
  }
}

audit_listing read_audit_log(const program_data& program, const cluster::common_options& common,
                             const audit_arguments& args) {
  if (args.reading.request.archive.location.empty())
    return read_audit_pages(args.since_s,
                            [&](const nlohmann::json& request) { return ask_leader(common, request); });
  const cluster::work_folder work{args.reading.work_path()};
  audit_listing listing;
  opened_archive{program, args.reading.request}.replay_root(
      work / "rows", [&](consensus::group_replay& root) {
        listing = read_audit_pages(args.since_s, [&](const nlohmann::json& request) {
          return nlohmann::json::parse(root.query(node::audit_request(request)));
        });
      });
  return listing;
}

void print_audit_rows(nlohmann::ordered_json rows) {
  for (auto& row : rows) {
    std::string object;
    for (const auto& [name, value] : row.at("object").items())
      object.append(object.empty() ? "" : " ")
          .append(name)
          .append("=")
          .append(cluster::shell_word(value.get<std::string>()));
    row["object"] = object;
    if (const std::string error = row.at("error"); !error.empty())
      row["outcome"] = row.at("outcome").get<std::string>() + ": " + error;
  }
  print_rows(rows, {"time", "who", "via", "node", "action", "object", "outcome"});
}

void run_audit_action(const program_data& program, const cluster::common_options& common,
                      const audit_arguments& args) {
  if (args.action == "retention") {
    ask_leader(common, {{"do", "set_audit_retention"}, {"retention_s", args.retention_s}});
    return print_reply(common, {{"retention_seconds", args.retention_s}},
                       [] { std::cout << "The retention of the audit log is changed.\n"; });
  }
  auto listing = read_audit_log(program, common, args);
  auto& entries = listing.entries;
  if (listing.dropped > 0)
    std::cerr << "warning: " << listing.dropped
              << " entries were dropped early, because the audit log was full\n";
  if (args.action == "export") {
    std::string lines;
    for (const auto& entry : entries) lines += cluster::compact(entry) + '\n';
    if (std::filesystem::exists(args.file) && !std::filesystem::is_regular_file(args.file))
      throw cluster::failure{cluster::exit_code::usage, args.file + " is not a regular file"};
    cluster::write_whole(std::filesystem::absolute(args.file), lines);
    return print_reply(common, {{"entries", entries.size()}, {"file", args.file}},
                       [&] { std::cout << "exported " << entries.size() << " entries\n"; });
  }
  if (entries.size() > args.limit) entries.erase(entries.begin(), entries.end() - args.limit);
  print_reply(
      common,
      {{"entries", entries}, {"retention_seconds", listing.retention_s}, {"dropped", listing.dropped}},
      [&] { print_audit_rows(entries); });
}

}  // namespace

int run_audit_command(const program_data& program, int argc, char** argv) {
  CLI::App app{"List the newest administrative changes", cluster::program_name() + " audit"};
  app.fallthrough();
  audit_arguments args;
  const CLI::Validator age{convert_age, ""};
  app.add_option("--since", args.since_s, "Only the changes of this last period, such as 2h")
      ->transform(age)
      ->type_name("AGE");
  app.add_option("--limit", args.limit, "Maximum number of entries to list")
      ->check(CLI::PositiveNumber)
      ->capture_default_str();
  app.add_option("--from", args.reading.request.archive.location,
                 "Read this archive instead of a running cluster");
  app.add_option("--work-dir", args.reading.work_directory,
                 "With --from: directory with room for the data (default: TMPDIR)");
  cluster::add_point_options(app, args.reading.request);
  const auto add_action = [&](const std::string& verb, const std::string& help) {
    return app.add_subcommand(verb, help)->callback([&args, verb] { args.action = verb; });
  };
  add_action("export", "Write all entries as JSON lines")
      ->add_option("FILE", args.file, "File to write")
      ->required();
  add_action("retention", "Set how long entries are kept (default 365d)")
      ->add_option("AGE", args.retention_s, "A number and a unit, such as 90d")
      ->transform(age)
      ->required();

  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] {
    if (args.reading.request.time_ms && args.reading.request.archive.location.empty())
      throw cluster::failure{cluster::exit_code::usage, "--to-time needs --from and an archive"};
    run_audit_action(program, common, args);
  });
}

}  // namespace bulwark::backups
