// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>
#include <thread>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/own_command.hpp"
#include "bulwark/cluster/plain_text.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {
namespace {

/// Stores the setting, and waits until the contacted node has applied it.
void switch_client_tls(cluster_contact& contact, bool is_on, std::string names) {
  if (is_on && names.empty()) names = contact.require({}, {{"do", "client_tls"}}).value("names", "");
  contact.require({}, {{"do", "set_client_tls"}, {"enabled", is_on}, {"names", names}});
  for (int attempts = 0; attempts < 20; ++attempts) {
    const auto state = contact.require({}, {{"do", "client_tls"}});
    std::this_thread::sleep_for(std::chrono::milliseconds{500});  // The node reopens its port in this time.
    if (state.value("serves_tls", false) == is_on || state.value("has_own_certificate", false)) return;
  }
  throw failure(exit_code::unhealthy, "the setting is stored, but the node has not applied it yet",
                "see `bulwark status`");
}

}  // namespace

exit_code run_client_tls(const common_options& common, const std::string& setting, std::string names) {
  if (!names.empty() && setting != "on")
    throw failure(exit_code::usage, "--names is valid only with `client-tls on`");
  std::ranges::replace(names, ' ', ',');
  const auto contact = require_contact(common);
  if (!setting.empty()) switch_client_tls(*contact, setting == "on", names);
  auto state = contact->require({}, {{"do", "client_tls"}});
  const std::string host = state.at("host");
  const bool is_local = host == "localhost" || host == "::1" || host.starts_with("127.");
  const auto ca_file = shell_word(state.value("cluster", "") + "-ca.crt");
  const auto client = "redis-cli --tls --cacert " + ca_file + " -p " + state.at("port").dump();
  const auto command = client + " -h " + shell_word(host) + (is_local ? "" : " --askpass");
  const bool is_on = state.at("enabled");
  if (is_on) state["command"] = command;
  if (common.json) {
    std::cout << compact(state) << '\n';
  } else if (!is_on) {
    std::cout << with_commands(
        "client TLS is off; `bulwark client-tls on` lets clients on other machines connect\n",
        common.directory);
  } else {
    std::cout
        << "cat > " << ca_file << " <<'END'\n"
        << state.value("ca", "") << "END\n"
        << "# Other machines need a password. Set the first one on a node's machine, with this CA file:\n#   "
        << client << " config set requirepass SECRET\n";
    if (is_local)
      std::cout << "# This node serves its own machine only, because its address or --resp is on loopback.\n";
    if (state.value("has_own_certificate", false))
      std::cout << "# This node has --resp-cert, so its clients need the CA of that certificate instead.\n";
    std::cout << command << '\n';
  }
  return exit_code::ok;
}

void declare_client_tls_command(command_registry& commands) {
  struct arguments {
    std::string setting;
    std::string names;
  };
  auto& args = commands.make_arguments<arguments>();
  auto& command = commands.add(
      {help_topic::access, 20}, "client-tls", "Let Redis clients on other machines connect over TLS",
      [&](const common_options& common) { return run_client_tls(common, args.setting, args.names); });
  set_details(
      command,
      "While TLS is on, prints the CA certificate and a redis-cli command. Omit SETTING to change nothing.");
  command
      .add_option("SETTING", args.setting,
                  "New setting for all nodes; a change closes all client connections")
      ->check(CLI::IsMember({"on", "off"}));
  command.add_option(
      "--names", args.names,
      "Extra DNS names or addresses for the certificates, comma-separated, such as a load balancer's");
}

}  // namespace bulwark::cluster
