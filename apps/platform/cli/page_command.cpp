// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/actors/certificates.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/table.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

namespace {

constexpr std::chrono::milliseconds token_timeout{5000};  ///< Nodes write the token to disk.

/// Sends the request to all nodes, and returns those that did not confirm it.
std::vector<std::string> send_token_request(const cluster_directory& directory,
                                            const nlohmann::ordered_json& request) {
  std::vector<std::string> missed, refusals;
  const auto responses = told_by_all(directory, compact(request), token_timeout);
  for (const auto& [node, line] : responses) {
    const auto response = parse_object(line);
    if (field<bool>(response, "ok").value_or(false)) continue;
    missed.push_back(node);
    if (!line.empty()) refusals.push_back(node + " refused: " + refusal_in(response));
  }
  if (missed.size() == responses.size() && !refusals.empty())
    throw failure(exit_code::unhealthy, refusals.front());
  return missed;
}

}  // namespace

exit_code run_page(const common_options& common, const page_options& options) {
  const auto directory = resolve_cluster(common);
  std::vector<std::string> addresses;
  bool has_answer = false;
  for (const auto& [node, line] : told_by_all(directory, R"({"do":"status"})", common.timeout)) {
    has_answer |= !line.empty();
    if (const auto address = field<std::string>(parse_object(line), "monitor")) addresses.push_back(*address);
  }
  if (!has_answer) throw nobody_answers(directory);
  if (addresses.empty())
    throw failure(exit_code::unhealthy, "no node serves the dashboard", "start one without `--monitor off`");
  const auto secret = options.may_operate ? draw_secret() : "";
  std::vector<std::string> missed;
  if (options.revokes) missed = send_token_request(directory, {{"do", "revoke_page_tokens"}});
  if (options.may_operate)
    missed = send_token_request(directory, {{"do", "page_token"},
                                            {"token", fingerprint_of(secret)},
                                            {"person", user_name()},
                                            {"seconds", options.seconds}});
  for (auto& address : addresses)
    address = page_at(address).append(secret.empty() ? "" : "#token=").append(secret);
  if (common.json)
    std::cout << compact({{"ok", missed.empty()}, {"pages", addresses}, {"missed", missed}}) << std::endl;
  else
    std::cout << (options.revokes ? "the dashboard tokens are revoked" : addresses.front()) << std::endl;
  if (!common.json) {
    for (const auto& node : missed)
      std::cerr
          << node
          << (options.revokes
                  ? " did not confirm, so its tokens remain valid: repeat this command when it is back\n"
                  : " did not confirm, so it will not accept this token\n");
  }
  return options.revokes && !missed.empty() ? exit_code::unhealthy : exit_code::ok;
}

void declare_page_command(command_registry& commands) {
  auto& options = commands.make_arguments<page_options>();
  auto& command = commands.add({help_topic::monitor, 40}, "page", "Print the URL of the web dashboard",
                               [&](const common_options& common) { return run_page(common, options); });
  auto* operate = command.add_flag("--operate", options.may_operate,
                                   "Include a token that allows changes through the dashboard");
  command.add_option("--for", options.seconds, "Seconds until the token expires (default 3600)")
      ->check(CLI::Range(1, 30 * 86400))
      ->needs(operate);
  command.add_flag("--revoke", options.revokes, "Revoke all dashboard tokens")->excludes(operate);
}

}  // namespace bulwark::cluster
