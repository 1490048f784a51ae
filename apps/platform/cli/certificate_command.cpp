// SPDX-License-Identifier: BSD-3-Clause
#include <chrono>
#include <ctime>
#include <iostream>
#include <nlohmann/json.hpp>
#include <numeric>
#include <stdexcept>

#include "bulwark/actors/certificates.hpp"
#include "bulwark/cluster/commands.hpp"
#include "command_registry.hpp"

namespace bulwark::cluster {

namespace {

using time_point = std::chrono::system_clock::time_point;

std::string date_of(time_point when) {
  const auto seconds = std::chrono::system_clock::to_time_t(when);
  std::tm parts{};
  ::gmtime_r(&seconds, &parts);
  char text[32];
  const auto size = std::strftime(text, sizeof text, "%Y-%m-%dT%H:%M:%SZ", &parts);
  return {text, size};
}

std::string in_words(const certificate_facts& facts, time_point now) {
  if (now < facts.not_before) return "not yet valid";
  if (now > facts.not_after) return "expired";
  const auto days = std::chrono::floor<std::chrono::days>(facts.not_after - now).count();
  return "valid for " + std::to_string(days) + " more days";
}

}  // namespace

exit_code run_certificate_make(const common_options& common, const certificate_options& wanted) {
  certificate_order order{.directory = wanted.directory, .cluster = wanted.cluster, .nodes = {}};
  order.valid = std::chrono::days{wanted.days};
  order.nodes.resize(wanted.nodes);
  std::iota(order.nodes.begin(), order.nodes.end(), 1u);
  std::vector<std::filesystem::path> written;
  try {
    written = make_certificates(order);
  } catch (const std::runtime_error& problem) {
    throw failure(exit_code::unhealthy, problem.what(),
                  "existing files are kept: choose another --dir, or remove the files that cannot be used");
  }
  if (common.json) {
    nlohmann::ordered_json json{{"ok", true}, {"written", nlohmann::ordered_json::array()}};
    for (const auto& file : written) json["written"].push_back(file.string());
    std::cout << json.dump() << std::endl;
    return exit_code::ok;
  }
  for (const auto& file : written) std::cout << "wrote " << file.string() << "\n";
  if (written.empty()) std::cout << "all certificates already exist\n";
  std::cout << "pass them to each node with --tls-cert, --tls-key and --tls-ca; keep ca.key off the nodes"
            << std::endl;
  return exit_code::ok;
}

exit_code run_certificate_show(const common_options& common, const std::string& file) {
  certificate_facts facts;
  try {
    facts = read_certificate(file);
  } catch (const std::runtime_error& problem) {
    throw failure(exit_code::unhealthy, problem.what());
  }
  const auto now = std::chrono::system_clock::now();
  const bool in_force = now >= facts.not_before && now <= facts.not_after;
  if (common.json) {
    const nlohmann::ordered_json json{{"ok", true},
                                      {"subject", facts.subject},
                                      {"issuer", facts.issuer},
                                      {"names", facts.names},
                                      {"authority", facts.authority},
                                      {"not_before", date_of(facts.not_before)},
                                      {"not_after", date_of(facts.not_after)},
                                      {"in_force", in_force}};
    std::cout << json.dump(-1, ' ', false, nlohmann::json::error_handler_t::replace) << std::endl;
    return in_force ? exit_code::ok : exit_code::unhealthy;
  }
  std::cout << "subject     " << facts.subject << (facts.authority ? " (CA)" : "") << "\n"
            << "issuer      " << facts.issuer << "\n";
  for (const auto& name : facts.names) std::cout << "name        " << name << "\n";
  std::cout << "not before  " << date_of(facts.not_before) << "\n"
            << "not after   " << date_of(facts.not_after) << "\n"
            << "now         " << in_words(facts, now) << std::endl;
  return in_force ? exit_code::ok : exit_code::unhealthy;
}

void declare_certificate_command(command_registry& commands) {
  auto& group = commands.add_group({help_topic::access, 30}, "certificate",
                                   "Create or inspect certificates for TLS between nodes");
  group.alias("certificates");

  auto& options = commands.make_arguments<certificate_options>();
  auto& make =
      *group.add_subcommand("make", "Create a certificate authority (CA) and a certificate for each node");
  set_details(make,
              "Existing certificates are kept unless they expire soon.\n"
              "Example: `bulwark certificate make --dir tls --nodes 3`");
  make.add_option("--dir", options.directory, "Directory for the certificates and keys")->required();
  make.add_option("--nodes", options.nodes, "Number of nodes, which are named n1, n2 and so on")
      ->required()
      ->check(CLI::Range(1, 999));
  make.add_option("--cluster", options.cluster,
                  "Name of the cluster; must match the nodes' --cluster-id (default: default)");
  make.add_option("--days", options.days, "Days until the node certificates expire (default 365)")
      ->check(CLI::Range(1, 3650));
  commands.accept_output_option(make);
  commands.set_action(make, [&](const common_options& common) {
    warn_about_remote_options(make);
    return run_certificate_make(common, options);
  });

  auto& file = commands.make_arguments<std::string>();
  auto& show =
      *group.add_subcommand("show", "Print the subject, issuer and validity period of a certificate");
  set_details(show, "Exits with 1 if the certificate has expired or is not yet valid.");
  show.add_option("FILE", file, "Certificate file (PEM)")->required();
  commands.accept_output_option(show);
  commands.set_action(show, [&](const common_options& common) {
    warn_about_remote_options(show);
    return run_certificate_show(common, file);
  });

  // These options only cause a warning, so the help does not list them.
  for (auto* command : {&group, &make, &show})
    for (const auto* name : remote_option_names) command->add_option(name)->group("");
}

}  // namespace bulwark::cluster
