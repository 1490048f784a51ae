// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>
#include <sstream>

#include "admin/job_admin_service_name.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "bulwark/jobs_command.hpp"
#include "cli/part_command.hpp"
#include "key_transfers.hpp"

namespace bulwark {

namespace {

using nlohmann::ordered_json;

struct key_arguments {
  std::string action = "services", service, key, prefix, after, order_by, file, backup;
  std::vector<std::string> conditions, null_fields;
  std::uint32_t limit = 100;
  bool is_descending = false, only_counts = false, only_checks = false;
};

void print_key_page(const ordered_json& reply, const std::vector<std::string>& fields) {
  print_rows(reply.at("keys"), fields);
  if (const std::string next = reply.at("next"); !next.empty())
    std::cout << "There may be more; continue with --after " << cluster::one_line(cluster::shell_word(next))
              << '\n';
}

void print_stored_key(const ordered_json& reply) {
  std::istringstream lines{reply.at("state").dump(2)};
  for (std::string line; std::getline(lines, line);) std::cout << cluster::one_line(line) << '\n';
  if (!reply.at("reminders").empty()) {
    std::cout << "Reminders:\n";
    print_rows(reply.at("reminders"), {"name", "due"});
  }
  if (const auto collections = reply.value("collections", ordered_json{}); !collections.empty()) {
    std::cout << "Collections and files:\n";
    print_rows(collections, {"name", "kind", "items", "bytes"});
  }
}

void print_key_reply(const std::string& action, const ordered_json& reply) {
  if (action == "services") return print_rows(reply.at("services"), {"service", "keys", "bytes"});
  if (action == "list") return print_key_page(reply, {"key", "bytes"});
  if (action == "find") return print_key_page(reply, {"key", "state"});
  if (action == "indexes")
    return print_rows(reply.at("indexes"), {"fields", "kind", "state", "percent", "problem"});
  if (action == "show") return print_stored_key(reply);
  if (action == "count") {
    std::cout << reply.at("count") << '\n';
  } else {
    std::cout << reply.at("changed") << " deleted\n";
  }
}

ordered_json key_request_for(const key_arguments& args) {
  ordered_json request{{"action", args.only_counts ? "count" : args.action},
                       {"service", args.service},
                       {"after", args.after},
                       {"limit", args.limit}};
  if (args.action == "find") {
    request.update({{"conditions", args.conditions},
                    {"null_fields", args.null_fields},
                    {"order_by", args.order_by},
                    {"is_descending", args.is_descending}});
  } else if (args.action != "indexes") {
    request.update({{"key", args.key}, {"prefix", args.prefix}});
  }
  return request;
}

void verify_by_command(const cluster::common_options& common, const std::string& service) {
  constexpr std::size_t problems_max = 100;
  auto problems = ordered_json::array();
  ordered_json reply{{"next", ""}};
  do {
    reply = ask_part(common, key_admin_name,
                     {{"action", "verify"}, {"service", service}, {"after", reply.at("next")}});
    problems.insert(problems.end(), reply.at("problems").begin(), reply.at("problems").end());
  } while (!reply.at("next").get<std::string>().empty() && problems.size() < problems_max);
  reply.erase("next");
  reply["problems"] = problems;
  print_reply(common, reply, [&] {
    for (const auto& problem : problems) std::cout << cluster::one_line(text_of_cell(problem)) << '\n';
    std::cout << "checked " << reply.at("keys") << " keys, " << reply.at("index_entries")
              << " index entries and " << reply.at("items") << " items\n";
  });
  if (!problems.empty())
    throw cluster::failure{cluster::exit_code::unhealthy, "the keyed service " + service + " has problems"};
}

void run_key_action(const cluster::common_options& common, const key_arguments& args) {
  if (args.action == "verify") return verify_by_command(common, args.service);
  if (args.action == "export" || args.action == "import") {
    const auto keys = args.action == "export"
                          ? export_key_file(common, args.service, args.file, args.backup)
                          : import_key_file(common, args.service, args.file, args.only_checks);
    return print_reply(common, {{"keys", keys}, {"file", args.file}}, [&] {
      std::cout << (args.only_checks ? "check" : args.action) << "ed " << keys
                << (keys == 1 ? " key\n" : " keys\n");
    });
  }
  const auto request = key_request_for(args);
  const auto reply = ask_part(common, key_admin_name, request);
  print_reply(common, reply, [&] { print_key_reply(request.at("action"), reply); });
}

void add_page_options(CLI::App& command, key_arguments& args, const std::string& after_help) {
  command.add_option("--after", args.after, after_help);
  command.add_option("--limit", args.limit, "Maximum number of keys")
      ->check(CLI::Range(1, 1000))
      ->capture_default_str();
}

}  // namespace

int run_keys_command(int argc, char** argv) {
  CLI::App app{"Inspect the saved keys of keyed services; without a subcommand, list the services",
               cluster::program_name() + " keys"};
  app.fallthrough();
  key_arguments args;
  const auto add_action = [&](const std::string& verb, const std::string& help) {
    auto* command = app.add_subcommand(verb, help)->callback([&args, verb] { args.action = verb; });
    command->add_option("SERVICE", args.service, "Name of the keyed service")->required();
    return command;
  };
  auto* list = add_action("list", "List keys in byte order, without activating their actors");
  list->add_option("--prefix", args.prefix, "List only keys that begin with this text");
  add_page_options(*list, args, "Start after this key");

  auto* find = add_action("find", "Find keys by the fields of an index");
  find->add_option("CONDITION", args.conditions,
                   "A field, one of = < <= > >=, and a value, such as 'total>=5'");
  find->add_option("--null", args.null_fields, "This optional field must be empty")
      ->type_name("FIELD")
      ->allow_extra_args(false);
  find->add_option("--order-by", args.order_by, "Order the keys by this field")->type_name("FIELD");
  find->add_flag("--descending", args.is_descending, "Begin with the highest value");
  find->add_flag("--count", args.only_counts, "Print only the number of keys");
  add_page_options(*find, args, "Continue at this cursor");

  for (auto* command : {add_action("show", "Show the saved state, reminders, collections and files of a key"),
                        add_action("delete", "Delete a key with its reminders, collections and files")})
    command->add_option("KEY", args.key, "Key of the actor")->required();
  add_action("indexes", "List the indexes, and how far each is built");
  add_action("verify", "Check that the indexes, unique values and collections match the keys");

  auto* save = add_action("export", "Write the states of one moment as JSON lines");
  save->add_option("FILE", args.file, "File to write")->required();
  save->add_option("--from", args.backup, "Read this backup instead of a running cluster")
      ->check(CLI::ExistingFile);
  auto* load = add_action("import", "Replace the states of the keys in a file of JSON lines");
  load->add_option("FILE", args.file, "File to read")->required();
  load->add_flag("--check", args.only_checks, "Only check the file");

  cluster::common_options common;
  return run_part_command(app, argc, argv, common, [&] { run_key_action(common, args); });
}

}  // namespace bulwark
