// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "backup_actions.hpp"
#include "backups/archive/sealed_store.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "cli/part_command.hpp"

namespace bulwark::backups {

namespace {

struct backup_arguments {
  std::string action, file;
  backup_wish wish;
  reading_options reading;
  key_selection selection;
  bool checks_all = false;
};

void add_on_options(CLI::App& command, backup_wish& wish) {
  command.add_option("ARCHIVE", wish.archive.location, "Directory that all nodes see, or s3://BUCKET/PREFIX")
      ->required();
  const auto add_age = [&](const char* name, std::uint32_t& seconds, const char* help) {
    command.add_option(name, seconds, help)->transform(CLI::Validator{convert_age, ""})->type_name("AGE");
  };
  add_age("--retention", wish.retention_s, "How long restore points are kept (default 7d)");
  add_age("--interval", wish.interval_s, "Time between restore points (default 10s, or 30s with partitions)");
  add_age("--base-interval", wish.base_interval_s, "Time between full copies (default 1d)");
  command.add_option("--wait", wish.wait_s, "Seconds to wait for the first restore point")
      ->capture_default_str();
  cluster::add_archive_options(command, wish.archive);
}

void add_key_options(CLI::App& command, backup_arguments& args) {
  auto& selection = args.selection;
  command.add_option("SERVICE", selection.service, "Name of the keyed service")->required();
  auto* const key = command.add_option("KEY", selection.key, "Key to restore");
  command
      .add_option_function<std::string>(
          "--prefix", [&selection](const std::string& prefix) { selection.prefix = prefix; },
          "Restore all keys that begin with this text")
      ->excludes(key);
  command.add_option("--from", args.reading.request.archive.location,
                     "Archive or backup file (default: the cluster's archive)");
  command.add_flag("--check", selection.only_lists, "Only list the keys that would be restored");
}

void run_backup_action(const program_data& program, const cluster::common_options& common,
                       backup_arguments& args) {
  const auto confirm = [&](const std::string& text) {
    print_reply(common, {{"ok", true}}, [&] { std::cout << text << '\n'; });
  };
  if (args.action.empty()) return show_backups(common);
  if (args.action == "on") return turn_backups_on(common, args.wish);
  if (args.action == "key") {
    create_key_file(args.file);
    const auto id = archive_key{args.file}.id();
    return print_reply(common, {{"file", args.file}, {"key_id", id}},
                       [&] { std::cout << args.file << " has a new key with the ID " << id << '\n'; });
  }
  if (args.action == "off" || args.action == "resume-work") {
    ask_leader(common, {{"do", args.action == "off" ? "backups_off" : "resume_work"}});
    return confirm(args.action == "off" ? "Continuous backups are off. The archive stays as it is."
                                        : "Jobs, schedules, reminders, outboxes and workflows run.");
  }
  if (args.action == "restore-keys" && args.selection.key.empty() && !args.selection.prefix)
    throw cluster::failure{cluster::exit_code::usage, "expected a KEY or --prefix"};
  auto& request = args.reading.request = with_cluster_archive(common, args.reading.request);
  if (args.action == "list") return list_restore_points(common, request);
  if (args.action == "extract") return extract_backup(program, common, request, args.file);
  if (args.action == "verify") return verify_archive(program, common, args.reading, args.checks_all);
  restore_keys(program, common, args.reading, args.selection);
}

}  // namespace

int run_backups_command(const program_data& program, int argc, char** argv) {
  CLI::App app{"Manage continuous backups; without a subcommand, show the times that can be restored",
               cluster::program_name() + " backups"};
  app.fallthrough();
  backup_arguments args;
  auto& request = args.reading.request;
  const auto add_action = [&](const std::string& verb, const std::string& help) -> CLI::App& {
    return *app.add_subcommand(verb, help)->callback([&args, verb] { args.action = verb; });
  };
  add_on_options(add_action("on", "Begin continuous backups, change their settings, or rotate their key"),
                 args.wish);
  add_action("off", "End continuous backups, and leave the archive as it is");
  add_action("key", "Create a key file").add_option("FILE", args.file, "File to write")->required();

  auto& list = add_action("list", "List the times of all restore points");
  auto& verify = add_action("verify", "Replay a restore point, and report what it contains");
  for (auto* command : {&list, &verify})
    command->add_option("ARCHIVE", request.archive.location,
                        "Directory or s3://BUCKET/PREFIX (default: the cluster's archive)");
  cluster::add_archive_options(list, request.archive);
  verify.add_flag("--all", args.checks_all,
                  "Also read and authenticate the objects of all other restore points");

  auto& extract = add_action("extract", "Write a restore point as a backup file, which is not encrypted");
  extract.add_option("FILE", args.file, "File to write")->required();
  extract.add_option("--from", request.archive.location, "Archive (default: the cluster's)");
  cluster::add_restore_options(extract, request);

  auto& keys = add_action("restore-keys", "Restore one key or a prefix into the running cluster");
  add_key_options(keys, args);
  for (auto* command : {&verify, &keys}) {
    cluster::add_point_options(*command, request);
    command->add_option("--work-dir", args.reading.work_directory,
                        "Directory with room for twice the data (default: TMPDIR)");
  }
  add_action("resume-work", "End the pause of a cluster that was restored with --paused");

  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] { run_backup_action(program, common, args); });
}

}  // namespace bulwark::backups
