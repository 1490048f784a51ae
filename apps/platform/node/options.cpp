// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/node/options.hpp"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <charconv>
#include <string>
#include <vector>

#include "admin/node_file.hpp"
#include "admin/restore_request.hpp"
#include "bulwark/actors/link.hpp"
#include "enrollment_options.hpp"
#include "node/partition_options.hpp"
#include "node/storage_options.hpp"
#include "option_files.hpp"
#include "option_parser.hpp"

namespace bulwark::node {

namespace {

constexpr int usage = 2;

std::uint32_t parse_number(const std::string& text, std::uint64_t most, const std::string& what) {
  std::uint32_t number = 0;
  const auto [end, code] = std::from_chars(text.data(), text.data() + text.size(), number);
  if (code != std::errc{} || end != text.data() + text.size() || number > most)
    throw std::invalid_argument{"\"" + text + "\" is no " + what};
  return number;
}

std::map<std::uint32_t, endpoint> parse_peers(const std::string& text) {
  std::map<std::uint32_t, endpoint> peers;
  for (const auto& one : items_of_list(text)) {
    const auto sign = one.find('=');
    if (sign == std::string::npos)
      throw std::invalid_argument{"\"" + one +
                                  "\" is no peer; expected number=host:port, as in 2=127.0.0.1:7002"};
    const auto id = parse_number(one.substr(0, sign), 0xffffffff, "number of a peer; expected 1 or more");
    if (!peers.emplace(id, parse_endpoint(one.substr(sign + 1))).second)
      throw std::invalid_argument{"peer " + std::to_string(id) + " is named twice"};
  }
  return peers;
}

std::vector<std::uint32_t> parse_voters(const std::string& text) {
  std::vector<std::uint32_t> voters;
  for (const auto& one : items_of_list(text))
    voters.push_back(parse_number(one, 0xffffffff, "number of a node; expected 1 or more"));
  std::sort(voters.begin(), voters.end());
  voters.erase(std::unique(voters.begin(), voters.end()), voters.end());
  return voters;
}

/// Hides the store's options, but keeps them in the parser so that the error can name the cause.
void reject_store_options(CLI::App& parser) {
  for (const std::string name : {"--resp", "--resp-cert", "--resp-key", "--sessions", "--client-tls"}) {
    const auto reject = [name](const std::string&) -> std::string {
      throw CLI::ConversionError{name + ": this program is built without the store; remove the option"};
    };
    if (auto* option = parser.get_option_no_throw(name)) option->group("")->check(reject);
  }
}

void add_own(CLI::App& to, const application_option& one) {
  const auto name = "--" + one.name;
  if (to.get_option_no_throw(name))
    throw options_exit{
        usage, "the application has an option " + name + ", which already exists; expected another name"};
  // Without the value: that may be a secret.
  const auto set = [name, &one](const std::string& value) {
    try {
      one.set(value);
    } catch (const std::invalid_argument& problem) {
      throw std::invalid_argument{name + ": " + problem.what()};
    }
  };
  auto* added = one.is_flag ? to.add_flag_function(
                                  name, [set](std::int64_t on) { set(on > 0 ? "true" : "false"); }, one.help)
                            : to.add_option_function<std::string>(name, set, one.help)->type_name("VALUE");
  added->default_str(one.shown_default)->group(application_group);
}

}  // namespace

endpoint parse_endpoint(const std::string& text) {
  const auto colon = text.rfind(':');
  if (colon == std::string::npos || colon == 0)
    throw std::invalid_argument{"\"" + text + "\" is no address; expected host:port, as in 127.0.0.1:7001"};
  auto host = text.substr(0, colon);
  if (host.starts_with('[') && host.ends_with(']')) host = host.substr(1, host.size() - 2);
  const auto port = parse_number(text.substr(colon + 1), 65535, "port; expected 0 to 65535");
  return {std::move(host), static_cast<std::uint16_t>(port)};
}

std::vector<std::string> node_options::doubts() const {
  std::vector<std::string> all;
  if (election_timeout > timeout && election_timeout != node_options{}.election_timeout)
    all.push_back("--election-timeout-ms is " + std::to_string(election_timeout.count()) +
                  ", and has no effect beyond --timeout-ms, which is " + std::to_string(timeout.count()) +
                  ": raise that as well");
  if (!monitor && !monitor_allowed_hosts.empty())
    all.emplace_back("--monitor-allowed-hosts has no effect, because the monitor port is off");
  return all;
}

std::string node_options::validate() const {
  using namespace std::chrono_literals;
  std::error_code unreadable;
  const bool is_enrolled = id == 0 && (!create.empty() || !join.empty() ||
                                       std::filesystem::exists(cluster::node_file_in(data), unreadable));
  if (unreadable)
    return "cannot read " + data.string() + ": " + unreadable.message() +
           "; run the node as the owner of that directory, or change the owner with chown -R";
  if (id == 0 && !is_enrolled)
    return (data.empty() ? "" : data.string() + " holds no node that \"create\" or \"join\" has made, and ") +
           "--id is 0 or missing; expected the number of this node, 1 or more";
  if (auto problem = validate_enrollment_options(*this, is_enrolled); !problem.empty()) return problem;
  if (auto problem = validate_partition_options(*this); !problem.empty()) return problem;
  if (cluster.empty()) return "--cluster-id is empty; expected a name";
  if (data.empty()) return "--data is missing; expected the directory for this node's data";
  if (peers.contains(id))
    return "--peers names node " + std::to_string(id) + ", which is this node; expected the others only";
  for (const auto voter : voters)
    if (voter != id && !peers.contains(voter))
      return "--voters names node " + std::to_string(voter) + "; expected this node or one of --peers";
  const auto votes = voters.empty() ? peers.size() + 1 : voters.size();
  if (accept_quorum > votes)
    return "--accept-quorum is " + std::to_string(accept_quorum) + "; expected at most " +
           std::to_string(votes) + ", which is how many nodes vote, or 0 for a majority";
  for (const auto& [peer, where] : peers) {
    if (peer == 0) return "--peers names node 0; expected numbers of 1 or more";
    if (where.port == 0)
      return "--peers names port 0 for node " + std::to_string(peer) + "; expected the port it is reached at";
  }
  if (interval < 1ms || interval > 1min)
    return "--interval-ms is " + std::to_string(interval.count()) + "; expected 1 to 60000";
  if (timeout < 1ms || timeout > 10min)
    return "--timeout-ms is " + std::to_string(timeout.count()) + "; expected 1 to 600000";
  if (election_timeout < 1ms || election_timeout > 10min)
    return "--election-timeout-ms is " + std::to_string(election_timeout.count()) + "; expected 1 to 600000";
  if (lease < 0ms || lease > interval + timeout)
    return "--lease-ms is " + std::to_string(lease.count()) + "; expected 0 (no leases) to " +
           std::to_string((interval + timeout).count()) + ", which is --interval-ms + --timeout-ms";
  if (drain < 0ms || drain > 10min)
    return "--drain-ms is " + std::to_string(drain.count()) + "; expected 0 to 600000";
  if (replace_after < 0s || replace_after > 24h)
    return "--replace-after-s is " + std::to_string(replace_after.count()) + "; expected 0 (never) to 86400";
  if (queue_time != 0ms && (queue_time < 100ms || queue_time > 1min))
    return "--queue-time-ms is " + std::to_string(queue_time.count()) +
           "; expected 0 (no limit) or 100 to 60000";
  if (sessions < 1 || sessions > 256)
    return "--sessions is " + std::to_string(sessions) + "; expected 1 to 256";
  if (tls.any() && !tls.complete())
    return "TLS needs a certificate, its key and the CA certificate; expected all three of "
           "--tls-cert, --tls-key and --tls-ca, or none";
  if (!insecure && !is_enrolled && !tls.any() && !is_loopback(listen.host))
    return "--listen is " + to_string(listen) +
           ", which other machines can reach; expected an address of this machine only (127.0.0.1), or "
           "certificates (--tls-cert, --tls-key, --tls-ca), or --insecure to do without protection";
  if (resp_certificate.empty() != resp_key.empty())
    return "TLS for clients needs a certificate and its key; expected both --resp-cert and --resp-key, or "
           "none";
  if (!insecure && resp_certificate.empty() && !is_loopback(resp.host) && !may_have_client_tls(*this))
    return "--resp is " + to_string(resp) +
           ", which other machines can reach, and clients are served without TLS; expected an address of "
           "this machine only (127.0.0.1), or --resp-cert and --resp-key, or --insecure to do without "
           "protection; `create` also takes --client-tls";
  return {};
}

node_options parse_options(int argc, char** argv, const std::string& program) {
  return parse_options(argc, argv, program, {});
}

node_options parse_options(int argc, char** argv, const std::string& program,
                           const std::vector<application_option>& more) {
  return parse_node_options(argc, argv, program, more, true);
}

node_options parse_node_options(int argc, char** argv, const std::string& program,
                                const std::vector<application_option>& more, bool has_store) {
  node_options options;
  std::string resp = to_string(options.resp);
  std::string listen = to_string(options.listen);
  std::string peers;
  std::string voters;
  std::string config;
  std::string format = "text";
  std::string detector = to_string(options.detector);
  std::int64_t interval = options.interval.count();
  std::int64_t timeout = options.timeout.count();
  std::int64_t election_timeout = options.election_timeout.count();
  std::int64_t lease = options.lease.count();
  std::int64_t drain = options.drain.count();
  std::int64_t queue_time = options.queue_time.count();
  std::int64_t replace_after = options.replace_after.count();
  std::uint32_t priority = options.priority;  // a byte would be shown as the character that it stands for

  CLI::App app{"Runs one node in the foreground.", program + " node"};
  app.option_defaults()->multi_option_policy(CLI::MultiOptionPolicy::TakeLast)->always_capture_default();
  app.add_option("--id", options.id, "number of this node, 1 or more");
  app.add_option("--resp", resp, "listen address for Redis clients; port 0 picks a free one");
  app.add_option("--listen", listen, "listen address for peers; port 0 picks a free one");
  app.add_option("--peers", peers, "the other nodes, as 2=host:port,3=host:port");
  app.add_option("--voters", voters,
                 "initial voters, as 1,2,3; the other nodes are learners; by default all nodes vote");
  app.add_option("--accept-quorum", options.accept_quorum,
                 "a write needs Q of the N voters, and an election N + 1 - Q; must be the same on all nodes; "
                 "0: a majority");
  app.add_option("--priority", priority,
                 "election priority, up to 255; the eligible node with the highest value is preferred")
      ->check(CLI::Range(0, 255));
  app.add_option("--data", options.data, "directory for the node's data");
  app.add_option("--config", config, "TOML file with these options; the command line takes precedence");
  app.add_option("--cluster-id", options.cluster,
                 "name of the cluster; nodes of other clusters are rejected");
  app.add_option("--interval-ms", interval, "time between heartbeats");
  app.add_option("--timeout-ms", timeout, "how late a heartbeat may be before its node is considered down");
  app.add_option("--election-timeout-ms", election_timeout,
                 "how late the leader's heartbeat may be before an election starts; capped at "
                 "--timeout-ms, and extended to cover --lease-ms");
  app.add_option("--lease-ms", lease,
                 "duration of the leader's lease, which lets it serve reads locally; requires reliable "
                 "clocks; 0: no lease");
  app.add_option(
         "--detector", detector,
         "failure detector: fixed uses only --timeout-ms; phi adapts to each peer's heartbeat history")
      ->check(CLI::IsMember({"fixed", "phi"}));
  app.add_option("--replace-after-s", replace_after,
                 "replace a voter that is down for this long with a learner, if one is up; 0: never");
  app.add_option("--drain-ms", drain, "how long requests in flight may take after SIGTERM");
  app.add_option(
      "--queue-time-ms", queue_time,
      "under lasting overload, refuse new requests that would wait longer in a queue; 0: no limit");
  app.add_option("--sessions", options.sessions, "number of workers that serve Redis connections");
  app.add_option(
      "--tls-cert", options.tls.certificate,
      "certificate of this node (PEM), issued for a name such as n1.CLUSTER; enables TLS between nodes");
  app.add_option("--tls-key", options.tls.key, "private key for --tls-cert (PEM)");
  app.add_option("--tls-ca", options.tls.authority, "CA certificates that verify other nodes (PEM)");
  app.add_option("--resp-cert", options.resp_certificate,
                 "server certificate (PEM) that enables TLS for Redis clients; reloaded when it changes");
  app.add_option("--resp-key", options.resp_key, "private key for --resp-cert (PEM)");
  app.add_flag("--insecure", options.insecure, "allow addresses that other machines can reach, without TLS");
  app.add_option("--log-level", options.log_level, "minimum log level")
      ->check(CLI::IsMember({"trace", "debug", "info", "warn", "error", "off"}));
  app.add_option("--log-format", format, "log format")->check(CLI::IsMember({"text", "json"}));
  add_enrollment_options(app, argc > 0 ? argv[0] : "", options);
  if (!has_store) reject_store_options(app);
  for (const auto& one : more) add_own(app, one);
  add_partition_options(app, options);
  add_storage_options(app, options);

  const std::string command = argc > 0 ? argv[0] : "";
  if (command == "create") {
    options.restore_options = std::make_shared<cluster::restore_request>();
    cluster::add_restore_options(app, *options.restore_options);
  }
  const std::vector<std::string> typed{argv + 1, argv + argc};
  auto arguments = arguments_with_files(app, command, typed);
  try {
    std::reverse(arguments.begin(), arguments.end());  // CLI11 takes them from the back
    app.parse(std::move(arguments));
    options.resp = parse_endpoint(resp);
    options.listen = parse_endpoint(listen);
    options.peers = parse_peers(peers);
    options.voters = parse_voters(voters);
    options.detector = parse_detector_kind(detector).value_or(options.detector);
  } catch (const CLI::CallForHelp&) {
    throw options_exit{0, app.help()};
  } catch (const CLI::ParseError& problem) {
    throw options_exit{usage, problem.what()};
  } catch (const std::invalid_argument& problem) {
    throw options_exit{usage, problem.what()};
  }
  if (options.data.empty() && (!options.create.empty() || !options.token.empty()))
    options.data = default_node_data();
  if (command == "create" || command == "join")
    options.options_to_save = options_as_toml(app, typed, options.data);
  options.is_resp_given = app.count("--resp") > 0;
  options.priority = static_cast<std::uint8_t>(priority);
  options.interval = std::chrono::milliseconds{interval};
  options.timeout = std::chrono::milliseconds{timeout};
  options.election_timeout = std::chrono::milliseconds{election_timeout};
  options.lease = std::chrono::milliseconds{lease};
  options.drain = std::chrono::milliseconds{drain};
  options.queue_time = std::chrono::milliseconds{queue_time};
  options.replace_after = std::chrono::seconds{replace_after};
  options.format = format == "json" ? log_format::json_lines : log_format::text;
  if (const auto problem = options.validate(); !problem.empty()) throw options_exit{usage, problem};
  return options;
}

}  // namespace bulwark::node
