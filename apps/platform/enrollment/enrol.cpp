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

constexpr int unfit_data = 73;

/// `before`: where it was; without a host if it is new. `was_given`: by --address.
peer_address address_now(const node_options& options, const peer_address& before, bool was_given) {
  auto at = options.address;
  const auto hosts = own_hosts();
  const bool stays = !before.host.empty() && (was_given || is_loopback(before.host) || hosts.empty() ||
                                              std::ranges::count(hosts, before.host) > 0);
  if (at.host.empty()) at.host = stays ? before.host : hosts.empty() ? "127.0.0.1" : hosts.front();
  const bool follows_listen = options.listen.port != 0 && (!options.address.host.empty() || !was_given);
  if (at.port == 0) at.port = follows_listen ? options.listen.port : before.port;
  return at;
}

/// Against a second `create`, `join` or start at the same moment.
cluster::unique_fd lock_for_enrolling(const fs::path& data) {
  fs::create_directories(data);
  cluster::unique_fd held{::open(data.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC)};
  if (!held || ::flock(held.get(), LOCK_EX) != 0)
    throw options_exit{unfit_data, "cannot lock " + data.string()};
  return held;
}

void require_stopped(const fs::path& data) {
  const cluster::unique_fd lock{::open((data / "lock").c_str(), O_RDONLY | O_CLOEXEC)};
  if (lock && (::flock(lock.get(), LOCK_EX | LOCK_NB) != 0 || ::lockf(lock.get(), F_TEST, 0) != 0))
    throw options_exit{unfit_data, "a node runs in " + data.string()};
}

/// Why a cluster cannot be entered with what is there; empty if nothing is, or a node of that cluster.
std::string obstacle_in(const fs::path& data, const std::optional<cluster::node_file>& file,
                        const std::string& authority) {
  if (!file)
    return fs::exists(data / "identity") || fs::exists(data / "cluster.json")
               ? data.string() + " holds data of another cluster"
               : "";
  const auto who = cluster::name_of_node(file->id);
  if (file->is_retired) return who + " was retired from " + file->cluster;
  if (authority.empty() || read_holder(data / file->authority).key == authority) return {};
  return data.string() + " holds " + who + " of " + file->cluster +
         ", which is not the cluster of this token";
}

void create_cluster(const node_options& options) {
  const auto held = lock_for_enrolling(options.data);
  if (const auto there = cluster::load_node_file(options.data))
    throw options_exit{unfit_data, options.data.string() + " holds " + cluster::name_of_node(there->id) +
                                       " of " + there->cluster + ": start it with \"node --data DIR\""};
  if (const auto problem = obstacle_in(options.data, {}, {}); !problem.empty())
    throw options_exit{unfit_data, problem + ": name another directory with --data"};
  set_aside(options.data, {"tls", "incoming-state"});  // as of an attempt that came to nothing
  if (!options.restore.empty()) {
    cluster::verify_saved(options.restore);
    const auto draft = incoming_state_in(options.data).string() + ".part";
    fs::copy_file(options.restore, draft, fs::copy_options::overwrite_existing);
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
  const auto address = to_string(address_now(options, {"", default_link_port}, false));
  file.known = {
      .highest = 1,
      .voters = 5,
      .nodes = {{1, {{1, address, options.zone}, read_holder(options.data / files.certificate).key}}},
      .has_client_tls = options.wants_client_tls};
  cluster::rename_durably(options.data / files.authority,
                          options.data / files.authority);  // syncs the names in that folder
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

/// Empty once the directory holds a node of that cluster; else what to wait for.
std::string try_to_join(const node_options& options) {
  const auto held = lock_for_enrolling(options.data);
  const auto file = cluster::load_node_file(options.data);
  std::optional<cluster::join_token> token;
  if (!options.token.empty())
    token = options.token == "-" ? cluster::join_token::read("-") : cluster::join_token::parse(options.token);
  if (std::error_code ignored; fs::is_regular_file(options.token_file, ignored) &&
                               fs::file_size(options.token_file) > 0 &&
                               ::access(options.token_file.c_str(), R_OK) == 0)
    token = cluster::join_token::read(options.token_file);
  const auto obstacle = obstacle_in(options.data, file, token ? token->authority : "");
  if (obstacle.empty() && file) return {};
  if (!obstacle.empty() && (!options.sets_aside || fs::exists(options.data / "cluster.json")))
    throw options_exit{
        unfit_data,
        obstacle + ": name another directory with --data, or have --set-aside move the old data away"};
  if (!token)
    return "a token that it can read in " +
           (options.token_file.empty() ? "the file that --token-file is to name" : options.token_file);
  if (!obstacle.empty()) {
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

/// A command that somebody has typed gives up after a while.
void await_joining(node_options& options, const std::function<bool()>& pause) {
  if (options.token == "-") options.token = cluster::join_token::read("-").text();
  const auto until = std::chrono::steady_clock::now() + std::chrono::seconds{10};
  for (std::string said, missing; !(missing = try_to_join(options)).empty(); said = missing) {
    if (!options.token.empty() && std::chrono::steady_clock::now() >= until)
      throw options_exit{3, "no node lets it in: " + missing};
    if (missing != said) std::fprintf(stderr, "waits to join: %s\n", missing.c_str());
    tell_service_manager("EXTEND_TIMEOUT_USEC=120000000\nSTATUS=waits to join");
    if (!pause()) throw options_exit{0, ""};
  }
}

/// Of a node that is told its cluster, as the nodes of a launcher are.
cluster::node_file file_by_options(const node_options& options,
                                   const std::optional<cluster::node_file>& before) {
  if (!options.tls.any() || options.listen.port == 0)
    throw options_exit{
        2, "a node with an address for other machines takes certificates, and a port in --listen"};
  auto file = before.value_or(cluster::node_file{.cluster = options.cluster, .id = options.id});
  file.certificate = fs::absolute(options.tls.certificate), file.key = fs::absolute(options.tls.key),
  file.authority = fs::absolute(options.tls.authority);
  if (file.known.revision > 0) return file;
  std::erase_if(file.known.nodes,
                [&](const auto& one) { return one.first != file.id && !options.peers.contains(one.first); });
  for (const auto& [node, at] : options.peers)
    file.known.nodes.try_emplace(node, enrolment::enrolled_node{{0, to_string(at)}});
  file.known.nodes.try_emplace(file.id, enrolment::enrolled_node{{0, to_string(options.listen)}});
  file.known.highest = file.known.nodes.rbegin()->first;
  return file;
}

void complete(node_options& options, cluster::node_file& file) {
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

/// A copy of a disk must not speak for a node that runs.
void require_gone(const node_options& options, const cluster::node_file& file,
                  const enrolment::contact& from) {
  try {
    static_cast<void>(cluster::dial_node(cluster::admin_address_of(from), file, options.data, file.id,
                                         std::chrono::milliseconds{300}));
  } catch (const std::runtime_error&) {
    return;
  }
  throw options_exit{unfit_data, cluster::name_of_node(file.id) + " runs at " + from.address +
                                     ": stop it there first, or let this machine join with another --data"};
}

void settle_address(node_options& options, cluster::node_file& file) {
  auto& at = file.known.nodes.at(file.id).at;
  const auto address = address_now(options, cluster::parse_address(at.address), file.is_address_given);
  if (at.version > 0 && to_string(address) != at.address) require_gone(options, file, at);
  file.is_address_given = file.is_address_given || !options.address.host.empty();
  const enrolment::contact now{at.version, to_string(address), options.zone.empty() ? at.zone : options.zone};
  if (at.version == 0 || now != at) (at = now).version += 1;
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
  std::vector<std::string> all;
  ifaddrs* first = nullptr;
  if (::getifaddrs(&first) != 0) return all;
  for (const auto* one = first; one; one = one->ifa_next) {
    std::array<char, NI_MAXHOST> host{};
    if (one->ifa_addr && (one->ifa_flags & IFF_UP) != 0 && (one->ifa_flags & IFF_LOOPBACK) == 0 &&
        ::getnameinfo(one->ifa_addr, sizeof(sockaddr_in6), host.data(), host.size(), nullptr, 0,
                      NI_NUMERICHOST) == 0 &&
        !std::string_view{host.data()}.starts_with("fe80"))
      all.emplace_back(host.data());
  }
  ::freeifaddrs(first);
  std::stable_partition(all.begin(), all.end(),
                        [](const std::string& one) { return one.find(':') == std::string::npos; });
  return all;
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

void give_up_authority(const fs::path& data, const cluster::node_file& file) {
  if (!file.first_voters.empty()) fs::remove(data / "tls/ca.key");
}

void set_aside(const fs::path& data, const std::vector<fs::path>& all) {
  const auto folder = data / ("set-aside-" + std::to_string(unix_ms()));
  for (const auto& one : all) {
    if (!fs::exists(data / one)) continue;
    fs::create_directory(folder);
    cluster::rename_durably(data / one, folder / one);
  }
}

std::optional<cluster::node_file> enrol(node_options& options, const std::function<bool()>& pause) try {
  if (!options.create.empty() && !is_restart_in_place()) create_cluster(options);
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
    throw options_exit{unfit_data, obstacle_in(options.data, file, {}) +
                                       ": \"join ... --set-aside\" lets this machine join anew"};
  if (file && (options.id == 0 ? file->first_voters.empty() : options.id != file->id))
    throw options_exit{unfit_data, options.data.string() + " holds " + cluster::name_of_node(file->id) +
                                       " of " + file->cluster + ": start it with the options that it had"};
  if (file && !file->first_voters.empty())
    complete(options, *file);
  else
    file = file_by_options(options, file);
  settle_address(options, *file);
  return file;
} catch (const options_exit&) {
  throw;
} catch (const cluster::failure& problem) {
  throw options_exit{problem.code() == cluster::exit_code::usage ? 2 : unfit_data, problem.what()};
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
