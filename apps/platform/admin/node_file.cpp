// SPDX-License-Identifier: BSD-3-Clause
#include "node_file.hpp"

#include <algorithm>
#include <charconv>
#include <fstream>
#include <iostream>

#include "bulwark/cluster/failure.hpp"
#include "os/whole_file.hpp"

namespace bulwark::enrolment {

/// A setting that is off is left out, so that the state has the same bytes as in older releases.
void to_json(nlohmann::json& out, const node_registry& known) {
  out = {{"revision", known.revision}, {"highest", known.highest},         {"voters", known.voters},
         {"nodes", known.nodes},       {"invitations", known.invitations}, {"persons", known.persons}};
  if (known.has_client_tls) out["client_tls"] = known.client_hosts;
}

void from_json(const nlohmann::json& in, node_registry& known) {
  known = {};
  known.revision = in.value("revision", known.revision);
  known.highest = in.value("highest", known.highest);
  known.voters = in.value("voters", known.voters);
  known.nodes = in.value("nodes", known.nodes);
  known.invitations = in.value("invitations", known.invitations);
  known.persons = in.value("persons", known.persons);
  known.has_client_tls = in.contains("client_tls");
  known.client_hosts = in.value("client_tls", "");
}

}  // namespace bulwark::enrolment

namespace bulwark::cluster {

tls_files node_file::files_in(const std::filesystem::path& directory) const {
  return {directory / certificate, directory / key, directory / authority};
}

std::optional<node_file> load_node_file(const std::filesystem::path& directory) try {
  const auto text = read_whole(node_file_in(directory));
  if (!text) return std::nullopt;
  auto content = nlohmann::json::parse(*text).get<node_file>();
  if (content.format == 1 && !content.cluster.empty()) return content;
  throw failure(exit_code::unhealthy,
                node_file_in(directory).string() + " was written by a newer release, or names no cluster");
} catch (const nlohmann::json::exception& problem) {
  throw failure(exit_code::unhealthy, node_file_in(directory).string() + " is damaged: " + problem.what());
}

void save_node_file(const std::filesystem::path& directory, const node_file& content) {
  write_if_changed(node_file_in(directory), nlohmann::json(content).dump(1) + '\n');
}

std::uint32_t number_of(const std::string& name) {
  std::uint32_t number = 0;
  const auto* end = name.data() + name.size();
  const bool is_valid =
      name.size() > 1 && name.front() == 'n' && std::from_chars(name.data() + 1, end, number).ptr == end;
  return is_valid ? number : 0;
}

peer_address admin_address_of(const enrolment::contact& node) {
  auto address = parse_address(node.address);
  address.port += admin_above;
  return address;
}

std::string objection_to(const enrolment::node_registry& known, std::uint32_t node, const std::string& key) {
  const auto found = known.nodes.find(node);
  if (found == known.nodes.end())
    return name_of_node(node) + (known.is_retired(node) ? " was retired" : " is not known here yet");
  return found->second.key.empty() || found->second.key == key
             ? ""
             : "this is not the key of " + name_of_node(node);
}

tls_connection dial_node(const peer_address& address, const node_file& identity,
                         const std::filesystem::path& directory, std::uint32_t node,
                         std::chrono::milliseconds timeout) {
  auto connection = tls_connection::dial(address, identity.files_in(directory), {}, timeout);
  const auto peer = connection.peer();
  for (const auto& name : peer.names) {
    const auto peer_number = node_named(name, identity.cluster);
    if (peer_number != 0 && (node == 0 || peer_number == node) &&
        (peer_number > identity.known.highest || objection_to(identity.known, peer_number, peer.key).empty()))
      return connection;
  }
  throw wrong_peer{"the peer is not " + (node == 0 ? "a node" : name_of_node(node)) + " of " +
                   identity.cluster};
}

join_token join_token::parse(std::string text) {
  if (text.starts_with("\xEF\xBB\xBF")) text.erase(0, 3);
  std::erase_if(text, [](char c) { return c == ' ' || c == '\t' || c == '\r' || c == '\n'; });
  const auto is_hex_at = [&](std::size_t from) {
    return text.substr(from, 32).find_first_not_of("0123456789abcdef") == std::string::npos;
  };
  if (text.size() != 69 || !text.starts_with("bw1.") || text[36] != '.' || !is_hex_at(4) || !is_hex_at(37))
    throw failure(exit_code::usage, "the token is invalid; expected 69 characters that begin with bw1.",
                  "`bulwark invite` prints one");
  return {text.substr(4, 32), text.substr(37)};
}

join_token join_token::read(const std::string& file) {
  std::ifstream opened{file == "-" ? "" : file};
  auto& in = file == "-" ? std::cin : opened;
  if (!in) throw failure(exit_code::usage, "the token file " + file + " cannot be read");
  std::string text(256, '\0');
  text.resize(static_cast<std::size_t>(in.read(text.data(), std::ssize(text)).gcount()));
  return parse(std::move(text));
}

}  // namespace bulwark::cluster
