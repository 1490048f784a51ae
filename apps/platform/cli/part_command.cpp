// SPDX-License-Identifier: BSD-3-Clause
#include "part_command.hpp"

#include <cctype>
#include <charconv>
#include <iostream>
#include <map>
#include <utility>

#include "bulwark/cluster/table.hpp"
#include "command_options.hpp"

namespace bulwark {

int run_part_command(CLI::App& app, int argc, char** argv, cluster::common_options& common,
                     const std::function<void()>& action) {
  std::string format = "table";
  app.require_subcommand(0, 1);
  cluster::add_common_options(app, common, format);
  app.get_option("--output")->type_name("TEXT")->check(CLI::IsMember({"table", "json"}));
  const auto fail = [&](const cluster::failure& cause) {
    cluster::show_failure(cause, format == "json", common.no_colour, common.directory);
    return number(cause.code());
  };
  try {
    app.parse(argc, argv);
    common.json = format == "json";
    action();
    std::cout.flush();
    return 0;
  } catch (const CLI::Success& help) {
    return app.exit(help);
  } catch (const CLI::ParseError& problem) {
    return fail(
        {cluster::exit_code::usage, problem.what(), std::string{"see `bulwark "} + argv[0] + " --help`"});
  } catch (const cluster::failure& cause) {
    return fail(cause);
  } catch (const std::exception& problem) {
    return fail({cluster::exit_code::unhealthy, problem.what()});
  }
}

nlohmann::ordered_json ask_part(const cluster::common_options& common, const std::string& service,
                                const nlohmann::ordered_json& request) {
  auto reply = nlohmann::ordered_json::parse(cluster::ask_service(common, service, request.dump(), {}));
  if (reply.contains("error")) throw cluster::failure{cluster::exit_code::unhealthy, reply.at("error")};
  return reply;
}

void print_reply(const cluster::common_options& common, const nlohmann::ordered_json& reply,
                 const std::function<void()>& print_tables) {
  if (!common.json) return print_tables();
  std::cout << reply.dump(-1, ' ', true) << '\n';
}

std::string text_of_cell(const nlohmann::ordered_json& value) {
  if (value.is_string()) return value.get<std::string>();
  return value.is_null() ? "-" : value.dump();
}

void print_rows(const nlohmann::ordered_json& rows, const std::vector<std::string>& fields) {
  std::vector<cluster::table::column> columns;
  for (auto title : fields) {
    for (auto& letter : title) letter = static_cast<char>(std::toupper(letter));
    columns.push_back({title});
  }
  cluster::table output{columns};
  for (const auto& row : rows) {
    std::vector<cluster::table::cell> cells;
    cells.reserve(fields.size());
    for (const auto& name : fields)
      cells.push_back({text_of_cell(row.value(name, nlohmann::ordered_json{}))});
    output.add(std::move(cells));
  }
  std::cout << output.render(false);
}

std::string convert_age(std::string& text) {
  const std::map<std::string_view, std::int64_t> seconds{{"s", 1}, {"m", 60}, {"h", 3600}, {"d", 86'400}};
  std::uint32_t count = 0;
  const auto* const end = text.data() + text.size();
  const auto unit = seconds.find({std::from_chars(std::as_const(text).data(), end, count).ptr, end});
  if (count == 0 || unit == seconds.end())
    return "expected a whole number above 0 and one of the units s, m, h and d, such as 90m";
  text = std::to_string(count * unit->second);
  return {};
}

}  // namespace bulwark
