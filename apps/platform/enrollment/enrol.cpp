// SPDX-License-Identifier: BSD-3-Clause
#include "enrol.hpp"

#include <fcntl.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <netdb.h>
#include <sys/file.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdio>
#include <span>

#include "admin/backup_source.hpp"
#include "admin/saved_state_files.hpp"
#include "bulwark/actors/link.hpp"
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/consensus/data_directory.hpp"
#include "node/option_files.hpp"
#include "node/process_end.hpp"
#include "node/service_manager.hpp"
#include "os/whole_file.hpp"

namespace bulwark::node {

namespace {

namespace fs = std::filesystem;

/// `previous` is the node's last address, without a host for a new node. `was_given` says whether it came
/// from --address.
peer_address choose_address(const node_options& options, const peer_address& previous, bool was_given) {
  auto address = options.address;
  const auto hosts = own_hosts();
  const bool keeps_host =
      !previous.host.empty() && (was_given || is_loopback(previous.host) || hosts.empty() ||
                                 std::ranges::contains(hosts, previous.host));
  if (address.host.empty() && keeps_host) address.host = previous.host;
  if (address.host.empty()) address.host = hosts.empty() ? "127.0.0.1" : hosts.front();
  const bool follows_listen = options.listen.port != 0 && (!options.address.host.empty() || !was_given);
  if (address.port == 0) address.port = follows_listen ? options.listen.port : previous.port;
  return address;
}

/// Excludes a concurrent `create`, `join` or start in the same directory.
cluster::unique_fd lock_for_enrolling(const fs::path& data) {
  fs::create_directories(data);
  cluster::unique_fd lock{::open(data.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!lock || ::flock(lock.get(), LOCK_EX) != 0)
    throw options_exit{exit_data, "cannot lock " + data.string()};
  return lock;
}

void require_stopped(const fs::path& data) {
  const cluster::unique_fd lock{::open((data / "lock").c_str(), O_RDONLY | O_CLOEXEC)};
  if (lock && (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 || ::lockf(lock.get(), F_TEST, 0) != 0))
    throw options_exit{exit_data, "a node runs in " + data.string()};
}

/// Returns why the existing data prevents creating or joining a cluster. The result is empty if there is no
/// data, or if it belongs to a node of the cluster with this CA.
std::string data_conflict(const fs::path& data, const std::optional<cluster::node_file>& file,
                          const std::string& authority) {
  if (!file)
    return fs::exists(data / "identity") || fs::exists(data / "cluster.json")
               ? data.string() + " holds data of another cluster"
               : "";
  const auto node_name = cluster::name_of_node(file->id);
  if (file->is_retired) return node_name + " was retired from " + file->cluster;
  if (authority.empty() || read_holder(data / file->authority).key == authority) return {};
  return data.string() + " holds " + node_name + " of " + file->cluster +
         ", which is not the cluster of this token";
}

void create_cluster(const node_options& options, const cluster::store_support& store) {
  const auto lock = lock_for_enrolling(options.data);
  if (const auto existing = cluster::load_node_file(options.data))
    throw options_exit{exit_data, options.data.string() + " holds " + cluster::name_of_node(existing->id) +
                                      " of " + existing->cluster + ": start it with \"node --data DIR\""};
  if (const auto problem = data_conflict(options.data, {}, {}); !problem.empty())
    throw options_exit{exit_data, problem + ": name another directory with --data"};
  set_aside(options.data, {"tls", "incoming-state"});  // A failed attempt may have left these.
  if (const cluster::backup_source backup{store, options.restore, options.restore_options.get(),
                                          options.data};
      !backup.file().empty()) {
    cluster::verify_saved(store, backup.file());
    const auto draft = incoming_state_in(options.data).string() + ".part";
    fs::copy_file(backup.file(), draft, fs::copy_options::overwrite_existing);
    cluster::rename_durably(draft, incoming_state_in(options.data));
  }
  const auto files = certificate_files("tls", 1);
  cluster::node_file file{.cluster = options.create + '-' + draw_secret().substr(0, 6),
                          .id = 1,
                          .certificate = files.certificate,
                          .key = files.key,
                          .authority = files.authority,
                          .first_voters = {1},
                          .is_address_given = !options.address.host.empty()};
  renew_certificate(options.data, file);
  const auto address = to_string(choose_address(options, {"", default_link_port}, false));
  file.known = {
      .highest = 1,
      .voters = 5,
      .nodes = {{1, {{1, address, options.zone}, read_holder(options.data / files.certificate).key}}},
      .has_client_tls = options.wants_client_tls};
  // Renaming the file to itself syncs its directory.
  cluster::rename_durably(options.data / files.authority, options.data / files.authority);
  cluster::save_node_file(options.data, file);
  std::printf("n1 founded %s as %s; \"invite\" prints the line for the next machine\n", file.cluster.c_str(),
              address.c_str());
  if (const auto hosts = own_hosts(); options.address.host.empty() && hosts.size() > 1) {
    std::string others = hosts[1];
    for (const auto& host : std::span{hosts}.subspan(2)) others += ", " + host;
    std::fprintf(stderr,
                 "this machine has several addresses: chose %s, not %s; to use another, start the node with "
                 "--address HOST\n",
                 hosts.front().c_str(), others.c_str());
  }
  std::fflush(stdout);
}

/// Returns an empty string once the directory holds a node of the cluster, and otherwise the reason to wait.
std::string try_to_join(const node_options& options) {
  const auto lock = lock_for_enrolling(options.data);
  const auto file = cluster::load_node_file(options.data);
  std::optional<cluster::join_token> token;
  if (!options.token.empty())
    token = options.token == "-" ? cluster::join_token::read("-") : cluster::join_token::parse(options.token);
  if (std::error_code ignored; fs::is_regular_file(options.token_file, ignored) &&
                               fs::file_size(options.token_file) > 0 &&
                               ::access(options.token_file.c_str(), R_OK) == 0)
    token = cluster::join_token::read(options.token_file);
  const auto conflict = data_conflict(options.data, file, token ? token->authority : "");
  if (conflict.empty() && file) return {};
  if (!conflict.empty() && (!options.sets_aside || fs::exists(options.data / "cluster.json")))
    throw options_exit{
        exit_data,
        conflict + ": name another directory with --data, or use --set-aside to move the old data away"};
  if (!token)
    return "there is no readable token in " +
           (options.token_file.empty() ? "a file; name one with --token-file" : options.token_file);
  if (!conflict.empty()) {
    require_stopped(options.data);
    set_aside(options.data,
              {"node.json", "log", "tls", "lost-word", "incoming-state", "architecture", "identity"});
  }
  try {
    join_cluster(options, *token);
    return {};
  } catch (const options_exit&) {
    throw;
  } catch (const std::runtime_error& problem) {
    return problem.what();
  }
}

/// With a token on the command line, this gives up after ten seconds. Otherwise it keeps trying.
void await_joining(node_options& options, const std::function<bool()>& pause) {
  if (options.token == "-") options.token = cluster::join_token::read("-").text();
  const auto deadline = std::chrono::steady_clock::now() + std::chrono::seconds{10};
  for (std::string reported, missing; !(missing = try_to_join(options)).empty(); reported = missing) {
    if (!options.token.empty() && std::chrono::steady_clock::now() >= deadline)
      throw options_exit{3, "cannot join the cluster: " + missing};
    if (missing != reported) std::fprintf(stderr, "waiting to join: %s\n", missing.c_str());
    notify_service_manager("EXTEND_TIMEOUT_USEC=120000000\nSTATUS=waiting to join");
    if (!pause()) throw options_exit{0, ""};
  }
}

/// Builds node.json for a node whose cluster is defined by options, as under a launcher.
cluster::node_file node_file_from_options(const node_options& options,
                                          const std::optional<cluster::node_file>& previous) {
  if (!options.tls.any() || options.listen.port == 0)
    throw options_exit{2,
                       "a node with an address for other machines needs certificates and a port in --listen"};
  auto file = previous.value_or(cluster::node_file{.cluster = options.cluster, .id = options.id});
  file.certificate = fs::absolute(options.tls.certificate);
  file.key = fs::absolute(options.tls.key);
  file.authority = fs::absolute(options.tls.authority);
  if (file.known.revision > 0) return file;
  std::erase_if(file.known.nodes, [&](const auto& entry) {
    return entry.first != file.id && !options.peers.contains(entry.first);
  });
  for (const auto& [node, address] : options.peers)
    file.known.nodes.try_emplace(node, enrolment::enrolled_node{{0, to_string(address)}});
  file.known.nodes.try_emplace(file.id, enrolment::enrolled_node{{0, to_string(options.listen)}});
  file.known.highest = file.known.nodes.rbegin()->first;
  return file;
}

void complete_options(node_options& options, cluster::node_file& file) {
  if (options.cluster != node_options{}.cluster && options.cluster != file.cluster)
    throw options_exit{2, "--cluster-id is " + options.cluster + ", but this node belongs to " +
                              file.cluster + "; leave the option out"};
  if (!options.voters.empty() || options.tls.any())
    throw options_exit{2,
                       "--voters and certificates have no effect on a node that `create` or `join` has made; "
                       "leave them out"};
  options.id = file.id;
  options.cluster = file.cluster;
  options.tls = file.files_in(options.data);
  options.voters = file.first_voters;
  if (options.listen.port != 0) file.listen = to_string(options.listen);
  if (options.listen.port == 0 && options.address.host.empty() && !file.listen.empty())
    options.listen = parse_endpoint(file.listen);
  if (options.listen.port == 0) file.listen.clear();
  renew_certificate(options.data, file);
}

/// Prevents a copy of a disk from taking over the identity of a running node.
void require_old_address_unused(const node_options& options, const cluster::node_file& file,
                                const enrolment::contact& from) {
  try {
    static_cast<void>(cluster::dial_node(cluster::admin_address_of(from), file, options.data, file.id,
                                         std::chrono::milliseconds{300}));
  } catch (const std::runtime_error&) {
    return;
  }
  throw options_exit{exit_data, cluster::name_of_node(file.id) + " runs at " + from.address +
                                    ": stop it there first, or let this machine join with another --data"};
}

void settle_address(node_options& options, cluster::node_file& file) {
  auto& contact = file.known.nodes.at(file.id).at;
  const auto address =
      choose_address(options, cluster::parse_address(contact.address), file.is_address_given);
  if (contact.version > 0 && to_string(address) != contact.address)
    require_old_address_unused(options, file, contact);
  file.is_address_given = file.is_address_given || !options.address.host.empty();
  const enrolment::contact current{contact.version, to_string(address),
                                   options.zone.empty() ? contact.zone : options.zone};
  if (contact.version == 0 || current != contact) {
    contact = current;
    ++contact.version;
  }
  options.address = address;
  if (options.listen.port == 0 || cluster::launcher_link::of_process().exists())
    options.listen =
        listening_for({address.host, options.listen.port != 0 ? options.listen.port : address.port});
  if (std::max(options.listen.port, address.port) > 65535 - cluster::monitor_above)
    throw options_exit{2, "the port of a node with an address is at most 65235"};
  if (options.resp.port == 0) options.resp.port = options.listen.port + cluster::resp_above;
  if (options.monitor && options.monitor->port == 0)
    options.monitor->port = options.listen.port + cluster::monitor_above;
  file.doors = {
      to_string(peer_address{is_wildcard(options.listen.host) ? "localhost" : options.listen.host,
                             static_cast<std::uint16_t>(options.listen.port + cluster::admin_above)})};
}

}  // namespace

std::vector<std::string> own_hosts() {
  std::vector<std::string> hosts;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return hosts;
  for (const auto* entry = first; entry; entry = entry->ifa_next) {
    std::array<char, NI_MAXHOST> host{};
    if (entry->ifa_addr && (entry->ifa_flags & IFF_UP) != 0 && (entry->ifa_flags & IFF_LOOPBACK) == 0 &&
        ::getnameinfo(entry->ifa_addr, sizeof(sockaddr_in6), host.data(), host.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0 &&
        !std::string_view{host.data()}.starts_with("fe80"))
      hosts.emplace_back(host.data());
  }
  ::freeifaddrs(first);
  std::stable_partition(hosts.begin(), hosts.end(),
                        [](const std::string& host) { return !host.contains(':'); });
  return hosts;
}

peer_address listening_for(const peer_address& address) {
  if (is_loopback(address.host)) return address;
  const cluster::unique_fd has_ipv6{::socket(AF_INET6, SOCK_STREAM | SOCK_CLOEXEC, 0)};
  return {has_ipv6 ? "::" : "0.0.0.0", address.port};
}

void renew_certificate(const fs::path& data, const cluster::node_file& file) {
  if (!file.first_voters.empty())
    make_certificates({.directory = data / "tls",
                       .cluster = file.cluster,
                       .nodes = {file.id},
                       .valid = std::chrono::days{90},
                       .keeps_keys = true});
}

void remove_ca_key(const fs::path& data, const cluster::node_file& file) {
  if (!file.first_voters.empty()) fs::remove(data / "tls/ca.key");
}

void set_aside(const fs::path& data, const std::vector<fs::path>& names) {
  const auto folder = data / ("set-aside-" + std::to_string(unix_ms()));
  for (const auto& name : names) {
    if (!fs::exists(data / name)) continue;
    fs::create_directory(folder);
    cluster::rename_durably(data / name, folder / name);
  }
}

std::optional<cluster::node_file> enrol(node_options& options, const cluster::store_support& store,
                                        const std::function<bool()>& pause) try {
  if (!options.create.empty() && !is_restart_in_place()) create_cluster(options, store);
  if (!options.join.empty() && options.id == 0) await_joining(options, pause);
  auto file = cluster::load_node_file(options.data);
  if (file && options.options_to_save)
    cluster::write_if_changed(saved_options_in(options.data), *options.options_to_save);
  if (file && !options.starts && options.listen.port != 0) {
    file->listen = to_string(options.listen);
    cluster::save_node_file(options.data, *file);
  }
  if (!options.starts) throw options_exit{0, ""};
  if (!file && options.address.host.empty()) return file;
  if (file && file->is_retired)
    throw options_exit{exit_data, data_conflict(options.data, file, {}) +
                                      ": \"join ... --set-aside\" lets this machine join again"};
  if (file && (options.id == 0 ? file->first_voters.empty() : options.id != file->id))
    throw options_exit{exit_data, options.data.string() + " holds " + cluster::name_of_node(file->id) +
                                      " of " + file->cluster + ": start it with the options that it had"};
  if (file && !file->first_voters.empty())
    complete_options(options, *file);
  else
    file = node_file_from_options(options, file);
  settle_address(options, *file);
  return file;
} catch (const options_exit&) {
  throw;
} catch (const cluster::failure& problem) {
  throw options_exit{problem.code() == cluster::exit_code::usage ? 2 : exit_data, problem.what()};
} catch (const std::runtime_error& problem) {
  throw options_exit{exit_code_for_data_problem(options.data), problem.what()};
}

void begin_enrolled(const node_options& options, cluster::node_file& file) {
  const auto incoming = incoming_state_in(options.data);
  const bool was_emptied = file.has_begun && !fs::exists(options.data / "identity");
  {
    consensus::data_directory data{options.data, {options.cluster, consensus::node_id{options.id}}};
    if (was_emptied) data.note_emptied();
    if (fs::exists(incoming) && file.has_begun) set_aside(options.data, {"log"});
  }
  if (fs::exists(incoming)) cluster::begin_with(incoming, options.data, options.cluster, options.id);
  fs::remove(incoming);
  file.has_begun = true;
  cluster::save_node_file(options.data, file);
}

}  // namespace bulwark::node
