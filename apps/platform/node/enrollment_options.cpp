// SPDX-License-Identifier: BSD-3-Clause
#include "enrollment_options.hpp"

#include <algorithm>

#include "admin/node_file.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/cluster/directory.hpp"
#include "bulwark/cluster/program_name.hpp"
#include "option_files.hpp"

namespace bulwark::node {

namespace {

/// The error omits the text, because it may be a misplaced token.
endpoint address_in(const std::string& option, const std::string& text, std::uint16_t port) try {
  return cluster::parse_address(text, port);
} catch (const std::invalid_argument& problem) {
  throw std::invalid_argument{option + ": " + problem.what()};
}

bool is_plain_name(const std::string& text, std::size_t length_max, std::string_view punctuation) {
  return text.size() <= length_max && std::ranges::all_of(text, [&](char letter) {
           return (letter >= 'a' && letter <= 'z') || (letter >= 'A' && letter <= 'Z') ||
                  (letter >= '0' && letter <= '9') || punctuation.contains(letter);
         });
}

}  // namespace

void add_enrollment_options(CLI::App& parser, const std::string& command, node_options& options) {
  const auto read_admin_addresses = [&options](const std::string& text) {
    for (const auto& item : items_of_list(text))
      options.join.push_back(address_in("--join", item, default_link_port + cluster::admin_above));
  };
  if (command == "create") {
    parser.description("Creates a cluster and runs its first node in the foreground.");
    parser.add_option("NAME", options.create, "name of the cluster; a random suffix is added")->required();
    parser.add_option("--restore", options.restore, "backup file or archive to restore into the new cluster");
    parser.add_flag("--client-tls", options.wants_client_tls,
                    "serve remote Redis clients on all nodes, with TLS certificates from the cluster's CA");
  } else if (command == "join") {
    parser.description(
        "Joins a cluster, unless the node is already a member, and runs the node in the foreground.");
    parser
        .add_option_function<std::string>(
            "ADDRESS", read_admin_addresses,
            "admin port of a member, as HOST:PORT; separate several with commas")
        ->required();
    parser.add_option("TOKEN", options.token, "join token from `invite`; - reads it from standard input")
        ->required();
  }
  if (command == "create" || command == "join") {
    parser.name(cluster::program_name() + ' ' + command);
    for (const auto* name : {"--id", "--peers", "--voters", "--accept-quorum", "--cluster-id", "--tls-cert",
                             "--tls-key", "--tls-ca"})
      parser.remove_option(parser.get_option(name));  // The cluster provides these settings.
    parser.get_option("--listen")
        ->default_str("")
        ->description("listen address for peers; by default the port of --address, or 7000");
    parser.get_option("--resp")->default_str("")->description(
        "listen address for Redis clients; by default loopback, at the peer port + 100");
    parser.get_option("--data")->description(
        "directory for the node's data; by default `node`, next to the default directory of `up`");
    parser.add_flag_callback(
        "--no-start", [&options] { options.starts = false; },
        "only prepare the directory, for `node --data DIR`");
  }
  parser.add_option_function<std::string>(
      "--join", read_admin_addresses,
      "admin ports of other nodes (HOST:PORT,...), or one DNS name for all of them; used to join, and to "
      "find nodes whose address has changed");
  parser.add_option("--token-file", options.token_file,
                    "file with the token for --join; a node that has not joined yet waits for the file");
  parser.add_flag(
      "--set-aside", options.sets_aside,
      "before joining, move the data of a retired node or of another cluster into a subdirectory");
  parser.add_option_function<std::string>(
      "--address",
      [&options](const std::string& text) {
        options.address = address_in("--address", text, 1);
        if (options.address.port == 1) options.address.port = 0;
      },
      "HOST or HOST:PORT at which other nodes reach this node; the admin port is PORT + 200");
  parser.add_option("--zone", options.zone, "rack, room or region; voters are spread over zones");
  parser.add_flag(
      "--supervised", options.is_supervised,
      "declare that a process supervisor restarts the node, as `restart` requires; automatic under systemd");
  parser.add_option_function<std::string>(
      "--monitor",
      [&options](const std::string& text) {
        options.monitor = text == "off" ? std::nullopt : std::optional{parse_endpoint(text)};
      },
      "HOST:PORT for the dashboard, /livez, /readyz and /metrics, or off; by default on loopback");
  parser.add_option("--monitor-allowed-hosts", options.monitor_allowed_hosts,
                    "additional DNS names of the dashboard, separated by commas");
}

std::string validate_enrollment_options(const node_options& options, bool is_enrolled) {
  if (!is_plain_name(options.create, 40, "-_"))
    return "expected a cluster's name of up to 40 letters, digits, - and _";
  if (!is_plain_name(options.zone, 64, "-_./")) return "--zone: expected up to 64 letters, digits and -_./";
  if (is_enrolled &&
      (!options.peers.empty() || !options.voters.empty() || options.tls.any() || options.accept_quorum != 0))
    return "--peers, --voters, --accept-quorum or certificates are given without --id; remove them, because "
           "the cluster provides these settings";
  if (is_wildcard(options.address.host))
    return "--address is " + options.address.host +
           ", which no other machine can dial; expected a name or an address of this machine (--listen takes "
           "a wildcard)";
  if (options.join.empty() && (options.sets_aside || !options.token_file.empty()))
    return "--token-file and --set-aside are for joining a cluster; expected --join as well, or neither";
  if (options.id != 0 && (options.sets_aside || !options.token_file.empty()))
    return "--token-file and --set-aside have no effect with --id, as a node that joins is given its number";
  if (is_enrolled && options.listen.port == 0 && options.listen.host != node_options{}.listen.host)
    return "--listen has port 0; expected a fixed port for a node that other machines dial";
  std::error_code ignored;
  const bool has_address = is_enrolled || !options.address.host.empty() ||
                           std::filesystem::exists(cluster::node_file_in(options.data), ignored);
  if (!has_address && (!options.zone.empty() || !options.join.empty()))
    return "--zone and --join have no effect on a node with --id and without --address; leave them out, or "
           "add --address";
  return {};
}

bool may_have_client_tls(const node_options& options) {
  if (!options.create.empty()) return options.wants_client_tls;
  // The setting may have changed while the node was down, so it must start either way.
  std::error_code ignored;
  return !options.join.empty() || std::filesystem::exists(cluster::node_file_in(options.data), ignored);
}

std::filesystem::path default_node_data() {
  return cluster::resolve_directory({}).root().parent_path() / "node";
}

}  // namespace bulwark::node
