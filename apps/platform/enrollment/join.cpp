// SPDX-License-Identifier: BSD-3-Clause
#include <cstdio>

#include "admin/json_fields.hpp"
#include "bulwark/actors/listening.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "enrol.hpp"
#include "node/architecture.hpp"
#include "os/whole_file.hpp"

namespace bulwark::node {

namespace {

/// The file comes last: up to then the same key gets the same answer again.
void become_member(const node_options& options, const nlohmann::json& told, const std::string& address) {
  cluster::node_file file{.cluster = told.at("cluster"),
                          .id = told.at("id"),
                          .known = told.at("known").get<enrolment::node_registry>()};
  const auto files = certificate_files("tls", file.id);
  file.certificate = files.certificate, file.key = files.key, file.authority = files.authority;
  for (const auto& one : told.at("voters"))
    if (const auto node = cluster::number_of(one); node != file.id) file.first_voters.push_back(node);
  if (file.first_voters.empty()) throw std::runtime_error{"it does not know yet who votes"};
  file.known.nodes.at(file.id).at = {1, address, options.zone};
  file.is_address_given = !options.address.host.empty();
  const auto folder = options.data / "tls";
  cluster::write_whole(folder / "ca.crt", told.at("authority").get<std::string>());
  cluster::write_whole(folder / "ca.key", told.at("authority_key").get<std::string>());
  cluster::write_whole(options.data / files.key, cluster::read_whole(folder / "own.key").value());
  cluster::save_node_file(options.data, file);
  std::printf("n%u joined %s as %s\n", file.id, file.cluster.c_str(), address.c_str());
  std::fflush(stdout);
}

void join_at(const peer_address& door, const node_options& options, const tls_files& own,
             const cluster::join_token& token) {
  auto line = cluster::tls_connection::dial(door, own, token.authority, std::chrono::seconds{2});
  auto address = options.address;
  if (address.host.empty()) address.host = line.own_host();
  if (address.port == 0) address.port = options.listen.port != 0 ? options.listen.port : default_link_port;
  // The cluster tries whether it reaches that.
  const auto at = options.listen.port != 0 ? options.listen : listening_for(address);
  std::vector<cluster::unique_fd> sockets;
  try {
    for (const int one : listen_at(at).sockets) sockets.emplace_back(one);
  } catch (const std::runtime_error& problem) {
    throw options_exit{74, "cannot listen on " + to_string(at) + ": " + problem.what() +
                               "; --address HOST:PORT chooses another port"};
  }
  line.send(cluster::compact({{"ask",
                               {{"do", "join"},
                                {"address", to_string(address)},
                                {"zone", options.zone},
                                {"now_ms", unix_ms()},
                                {"architecture", processor_architecture()}}},
                              {"token", token.secret}}),
            std::chrono::seconds{3});
  const auto told = cluster::parse_object(line.receive(std::chrono::seconds{15}));
  if (told.contains("no_quorum")) throw std::runtime_error{cluster::refusal_in(told)};
  if (!cluster::field<bool>(told, "ok").value_or(false))
    throw options_exit{1, to_string(door) + " says: " + cluster::refusal_in(told)};
  become_member(options, told, to_string(address));
}

}  // namespace

void join_cluster(const node_options& options, const cluster::join_token& token) {
  const tls_files own{options.data / "tls/own.crt", options.data / "tls/own.key", {}};
  // Certificates that are somebody else's would be written over.
  if (!std::filesystem::exists(own.key) && std::filesystem::exists(options.data / "tls/ca.crt"))
    set_aside(options.data, {"tls"});
  std::filesystem::create_directories(own.key.parent_path());
  make_own_key(own.certificate, own.key);
  std::string problems;
  bool are_all_foreign = true;
  for (const auto& named : options.join)
    for (const auto& door : cluster::each_address_of(named)) try {
        return join_at(door, options, own, token);
      } catch (const options_exit&) {
        throw;
      } catch (const std::runtime_error& problem) {
        problems += (problems.empty() ? "" : "; ") + to_string(door) + ": " + problem.what();
        are_all_foreign = are_all_foreign && dynamic_cast<const cluster::wrong_peer*>(&problem) != nullptr;
      }
  if (are_all_foreign) throw options_exit{1, problems};
  throw std::runtime_error{problems};
}

}  // namespace bulwark::node
