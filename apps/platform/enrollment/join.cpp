// SPDX-License-Identifier: BSD-3-Clause
#include <cstdio>

#include "admin/json_fields.hpp"
#include "bulwark/actors/listening.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/consensus/cluster_version.hpp"
#include "enrol.hpp"
#include "node/architecture.hpp"
#include "os/whole_file.hpp"

namespace bulwark::node {

namespace {

/// Writes node.json last. Until then, joining can be repeated, and the same key gets the same response.
void become_member(const node_options& options, const nlohmann::json& response, const std::string& address) {
  cluster::node_file file{.cluster = response.at("cluster"),
                          .id = response.at("id"),
                          .known = response.at("known").get<enrolment::node_registry>()};
  const auto files = certificate_files("tls", file.id);
  file.certificate = files.certificate;
  file.key = files.key;
  file.authority = files.authority;
  for (const auto& voter : response.at("voters"))
    if (const auto node = cluster::number_of(voter); node != file.id) file.first_voters.push_back(node);
  if (file.first_voters.empty()) throw std::runtime_error{"the node does not know the voters yet"};
  file.known.nodes.at(file.id).at = {1, address, options.zone};
  file.is_address_given = !options.address.host.empty();
  const auto folder = options.data / "tls";
  cluster::write_whole(folder / "ca.crt", response.at("authority").get<std::string>());
  cluster::write_whole(folder / "ca.key", response.at("authority_key").get<std::string>());
  cluster::write_whole(options.data / files.key, cluster::read_whole(folder / "own.key").value());
  cluster::save_node_file(options.data, file);
  std::printf("n%u joined %s as %s\n", file.id, file.cluster.c_str(), address.c_str());
  std::fflush(stdout);
}

void join_at(const peer_address& admin_address, const node_options& options, const tls_files& credentials,
             const cluster::join_token& token) {
  auto connection =
      cluster::tls_connection::dial(admin_address, credentials, token.authority, std::chrono::seconds{2});
  auto address = options.address;
  if (address.host.empty()) address.host = connection.own_host();
  if (address.port == 0) address.port = options.listen.port != 0 ? options.listen.port : default_link_port;
  // Listen already, because the cluster checks that it can reach the address.
  const auto listen_address = options.listen.port != 0 ? options.listen : listening_for(address);
  std::vector<cluster::unique_fd> sockets;
  try {
    for (const int descriptor : listen_at(listen_address).sockets) sockets.emplace_back(descriptor);
  } catch (const std::runtime_error& problem) {
    throw options_exit{74, "cannot listen on " + to_string(listen_address) + ": " + problem.what() +
                               "; --address HOST:PORT chooses another port"};
  }
  connection.send(cluster::compact({{"ask",
                                     {{"do", "join"},
                                      {"address", to_string(address)},
                                      {"zone", options.zone},
                                      {"now_ms", unix_ms()},
                                      {"newest_version", consensus::newest_cluster_version},
                                      {"architecture", processor_architecture()}}},
                                    {"token", token.secret}}),
                  std::chrono::seconds{3});
  const auto response = cluster::parse_object(connection.receive(std::chrono::seconds{15}));
  if (response.contains("no_quorum")) throw std::runtime_error{cluster::refusal_in(response)};
  if (!cluster::field<bool>(response, "ok").value_or(false))
    throw options_exit{1, to_string(admin_address) + " says: " + cluster::refusal_in(response)};
  become_member(options, response, to_string(address));
}

}  // namespace

void join_cluster(const node_options& options, const cluster::join_token& token) {
  const tls_files credentials{options.data / "tls/own.crt", options.data / "tls/own.key", {}};
  // Keep existing certificates that belong to another node from being overwritten.
  if (!std::filesystem::exists(credentials.key) && std::filesystem::exists(options.data / "tls/ca.crt"))
    set_aside(options.data, {"tls"});
  std::filesystem::create_directories(credentials.key.parent_path());
  make_own_key(credentials.certificate, credentials.key);
  std::string problems;
  bool are_all_foreign = true;
  for (const auto& seed : options.join)
    for (const auto& admin_address : cluster::each_address_of(seed)) try {
        return join_at(admin_address, options, credentials, token);
      } catch (const options_exit&) {
        throw;
      } catch (const std::runtime_error& problem) {
        problems += (problems.empty() ? "" : "; ") + to_string(admin_address) + ": " + problem.what();
        are_all_foreign = are_all_foreign && dynamic_cast<const cluster::wrong_peer*>(&problem) != nullptr;
      }
  if (are_all_foreign) throw options_exit{1, problems};
  throw std::runtime_error{problems};
}

}  // namespace bulwark::node
