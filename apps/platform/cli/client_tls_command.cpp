// SPDX-License-Identifier: BSD-3-Clause
#include <iostream>
#include <thread>

#include "admin/cluster_contact.hpp"
#include "admin/json_fields.hpp"
#include "bulwark/cluster/commands.hpp"
#include "bulwark/cluster/own_command.hpp"

namespace bulwark::cluster {
namespace {

/// Waits until the node that answers has followed the setting.
void switch_client_tls(cluster_contact& contact, bool is_on, std::string names) {
  if (is_on && names.empty()) names = contact.require({}, {{"do", "client_tls"}}).value("names", "");
  contact.require({}, {{"do", "set_client_tls"}, {"enabled", is_on}, {"names", names}});
  for (int attempts = 0; attempts < 20; ++attempts) {
    const auto state = contact.require({}, {{"do", "client_tls"}});
    std::this_thread::sleep_for(std::chrono::milliseconds{500});  // It reopens its port within this time.
    if (state.value("serves_tls", false) == is_on || state.value("has_own_certificate", false)) return;
  }
  throw failure(exit_code::unhealthy, "the setting is stored, but the node has not followed it",
                "see `bulwark status`");
}

}  // namespace

exit_code run_client_tls(const common_options& common, const std::string& setting, std::string names) {
  if (!names.empty() && setting != "on")
    throw failure(exit_code::usage, "--names goes with `client-tls on` only");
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
        "client TLS is off; `bulwark client-tls on` serves clients of other machines\n", common.directory);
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

}  // namespace bulwark::cluster
