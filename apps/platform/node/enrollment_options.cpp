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

/// The text is not shown: it may be a token in the wrong place.
endpoint address_in(const std::string& option, const std::string& text, std::uint16_t port) try {
  return cluster::parse_address(text, port);
} catch (const std::invalid_argument& problem) {
  throw std::invalid_argument{option + ": " + problem.what()};
}

bool is_plain_name(const std::string& text, std::size_t most, std::string_view signs) {
  return text.size() <= most && std::ranges::all_of(text, [&](char one) {
           return (one >= 'a' && one <= 'z') || (one >= 'A' && one <= 'Z') || (one >= '0' && one <= '9') ||
                  signs.find(one) != std::string_view::npos;
         });
}

}  // namespace

void add_enrollment_options(CLI::App& to, const std::string& command, node_options& into) {
  const auto read_doors = [&into](const std::string& text) {
    for (const auto& item : items_of_list(text))
      into.join.push_back(address_in("--join", item, default_link_port + cluster::admin_above));
  };
  if (command == "create") {
    to.description("Founds a cluster, and runs its first node in the foreground.");
    to.add_option("NAME", into.create, "of the cluster; random characters are added")->required();
    to.add_option("--restore", into.restore, "a saved state that it begins with");
    to.add_flag("--client-tls", into.wants_client_tls,
                "all nodes serve Redis clients of other machines, with certificates of the cluster's CA");
  } else if (command == "join") {
    to.description(
        "Joins a cluster, and runs the node in the foreground. If it belongs to it already, it just starts.");
    to.add_option_function<std::string>("ADDRESS", read_doors,
                                        "HOST:PORT for administration of a node; several with commas")
        ->required();
    to.add_option("TOKEN", into.token, "as `invite` has printed it; - reads it from standard input")
        ->required();
  }
  if (command == "create" || command == "join") {
    to.name(cluster::program_name() + ' ' + command);
    for (const auto* told : {"--id", "--peers", "--voters", "--accept-quorum", "--cluster-id", "--tls-cert",
                             "--tls-key", "--tls-ca"})
      to.remove_option(to.get_option(told));  // the cluster tells these
    to.get_option("--listen")
        ->default_str("")
        ->description(
            "where peers are listened for, if not at the port of --address, which is 7000 by default");
    to.get_option("--resp")->default_str("")->description(
        "where clients are served (RESP); by default on loopback, 100 above the port for peers");
    to.get_option("--data")->description(
        "directory for the node's data; by default `node` beside that of `up`");
    to.add_flag_callback(
        "--no-start", [&into] { into.starts = false; }, "only prepare the directory, for `node --data DIR`");
  }
  to.add_option_function<std::string>("--join", read_doors,
                                      "HOST:PORT for administration of other nodes, with commas, or a name "
                                      "of all: where it joins, or finds them after a move");
  to.add_option("--token-file", into.token_file,
                "holds the token for --join; a node that is not in the cluster yet waits for it");
  to.add_flag("--set-aside", into.sets_aside,
              "move data away that keeps it from joining: a retired node's, or another cluster's");
  to.add_option_function<std::string>(
      "--address",
      [&into](const std::string& text) {
        into.address = address_in("--address", text, 1);
        if (into.address.port == 1) into.address.port = 0;
      },
      "HOST or HOST:PORT of its links as other machines dial them; administration is 200 above");
  to.add_option("--zone", into.zone, "rack, room or region; voters are spread over zones");
  to.add_flag("--supervised", into.is_supervised,
              "something starts it again when it ends, so `restart` may end it; known under systemd");
  to.add_option_function<std::string>(
      "--monitor",
      [&into](const std::string& text) {
        into.monitor = text == "off" ? std::nullopt : std::optional{parse_endpoint(text)};
      },
      "HOST:PORT of HTTP for the page, /livez, /readyz and /metrics, or off; by default on loopback");
  to.add_option("--monitor-allowed-hosts", into.monitor_allowed_hosts,
                "further DNS names, with commas, under which the dashboard is served");
}

std::string validate_enrollment_options(const node_options& options, bool is_enrolled) {
  if (!is_plain_name(options.create, 40, "-_"))
    return "expected a cluster's name of up to 40 letters, digits, - and _";
  if (!is_plain_name(options.zone, 64, "-_./")) return "--zone: expected up to 64 letters, digits and -_./";
  if (is_enrolled &&
      (!options.peers.empty() || !options.voters.empty() || options.tls.any() || options.accept_quorum != 0))
    return "--peers, --voters, --accept-quorum or certificates are given without --id; expected none, as the "
           "cluster tells all that";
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
