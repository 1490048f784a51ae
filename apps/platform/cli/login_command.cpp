// SPDX-License-Identifier: BSD-3-Clause
#include <algorithm>
#include <filesystem>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "command_output.hpp"
#include "command_registry.hpp"
#include "os/whole_file.hpp"

namespace bulwark::cluster {

exit_code run_login(const common_options& common, const std::string& address, const std::string& token) try {
  if (!common.directory.empty() || !common.context.empty() || !common.at.empty() ||
      !common.token_file.empty())
    throw failure(
        exit_code::usage,
        "`login` does not accept --dir, --context, --at or --token-file; the context is named after "
        "the cluster");
  const auto invitation = token == "-" ? join_token::read(token) : join_token::parse(token);
  const auto endpoint = parse_address(address);
  // A repeated login reuses the key, because the first attempt may have used up the token.
  const auto draft = contexts_directory() / ('.' + fingerprint_of(invitation.secret));
  std::filesystem::create_directories(draft);
  node_file identity{.certificate = "own.crt", .key = "own.key", .authority = "ca.crt", .doors = {address}};
  make_own_key(draft / identity.certificate, draft / identity.key);
  nlohmann::json response;
  try {
    auto connection = tls_connection::dial(endpoint, {draft / identity.certificate, draft / identity.key, {}},
                                           invitation.authority, std::chrono::seconds{5});
    connection.send(compact({{"ask", {{"do", "login"}}}, {"token", invitation.secret}}),
                    std::chrono::seconds{5});
    response = parse_object(connection.receive(std::chrono::seconds{15}));
  } catch (const std::runtime_error& problem) {
    throw failure(exit_code::unreachable, address + ": " + problem.what());
  }
  if (!field<bool>(response, "ok").value_or(false)) {
    if (!response.contains("no_quorum")) std::filesystem::remove_all(draft);
    throw failure(response.contains("no_quorum") ? exit_code::no_quorum : exit_code::unhealthy,
                  refusal_in(response));
  }
  identity.cluster = response.at("cluster");
  identity.known = response.at("known").get<enrolment::node_registry>();
  write_whole(draft / identity.authority, response.at("authority").get<std::string>());
  save_node_file(draft, identity);
  auto name = identity.cluster;
  std::ranges::replace_if(
      name, [](char letter) { return letter == '/' || letter == '.'; }, '_');
  std::filesystem::remove_all(contexts_directory() / name);
  rename_durably(draft, contexts_directory() / name);
  return print_result(common,
                      {{"context", name}, {"person", response.at("person")}, {"may", response.at("may")}},
                      response.value("person", "") + " may " +
                          (response.value("may", "") == "backup" ? "back up" : response.value("may", "")) +
                          ' ' + identity.cluster + "; its context is " + name);
} catch (const std::invalid_argument& problem) {
  throw failure(exit_code::usage, problem.what());
}

void declare_login_command(command_registry& commands) {
  struct arguments {
    std::string address;
    std::string token;
  };
  auto& args = commands.make_arguments<arguments>();
  auto& command = commands.add(
      {help_topic::access, 10}, "login", "Log in to a cluster to administer it from this machine",
      [&](const common_options& common) { return run_login(common, args.address, args.token); });
  set_details(command,
              "`bulwark invite --person NAME` prints the address and the token.\n"
              "The credentials are saved as a context, which later commands can select with --context.");
  command.add_option("ADDRESS", args.address, "Admin address of any node, as HOST:PORT")->required();
  command.add_option("TOKEN", args.token, "Login token, or - to read it from standard input")->required();
}

}  // namespace bulwark::cluster
