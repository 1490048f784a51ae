// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <map>
#include <memory>
#include <optional>
#include <stdexcept>
#include <string>
#include <vector>

#include "bulwark/actors/certificates.hpp"
#include "bulwark/actors/core/peer_address.hpp"
#include "bulwark/consensus/application_option.hpp"
#include "bulwark/supervision/core/failure_detector.hpp"

namespace bulwark::cluster {
struct restore_request;
}

namespace bulwark::node {

/// Where something listens; port 0 picks a free one.
using endpoint = peer_address;

/// Reads "host:port". Throws std::invalid_argument that says what was expected.
endpoint parse_endpoint(const std::string& text);

inline constexpr std::uint16_t default_link_port = 7000;

enum class log_format { text, json_lines };

/// Everything that one node is told.
struct node_options {
  std::uint32_t id = 0;
  std::string cluster = "default";
  endpoint resp{"127.0.0.1", 0};
  endpoint listen{"127.0.0.1", 0};
  std::map<std::uint32_t, endpoint> peers;  ///< the other nodes, as they are to be dialled
  std::vector<std::uint32_t> voters;        ///< who votes until the log says otherwise; empty: all
  std::uint32_t accept_quorum = 0;  ///< so many voters make a write, see replica_options; 0: a majority
  std::uint8_t priority = 0;        ///< the highest of those who could lead goes first
  std::filesystem::path data;
  std::chrono::milliseconds interval{100};  ///< T_interval of heartbeats
  std::chrono::milliseconds timeout{400};   ///< T_timeout: silent for T_interval + T_timeout is gone
  std::chrono::milliseconds election_timeout{
      250};  ///< the same between replicas, for which a mistake costs milliseconds; see leader_silence()
  std::chrono::milliseconds lease{0};  ///< of the leader, to read without asking the others; 0: none
  detector_kind detector = detector_kind::phi;
  std::chrono::seconds replace_after{30};  ///< a voter down for so long is replaced by a node without a vote,
                                           ///< if there is one; 0: never
  std::chrono::milliseconds drain{5000};   ///< how long requests in flight may take after SIGTERM
  std::size_t sessions = 4;
  tls_files tls;  ///< how this node and its peers know each other; none: anybody may connect
  bool insecure = false;
  std::string log_level = "info";
  log_format format = log_format::text;
  /// HTTP for probes and metrics. Port 0: 300 above that of the links if it has an address, else a free one.
  std::optional<endpoint> monitor = endpoint{"127.0.0.1", 0};

  // -- of a cluster that can grow, see docs/deploying.md
  endpoint address{};  ///< what other machines dial; host or port may be left out
  std::string zone{};
  std::string create{};          ///< the name of a cluster to be founded
  std::string restore{};         ///< a saved state that it begins with
  std::vector<endpoint> join{};  ///< ports for administration
  std::string token{};           ///< "-": from standard input
  std::string token_file{};
  bool sets_aside = false;     ///< data that keeps it from joining
  bool starts = true;          ///< else the directory is only prepared
  bool is_supervised = false;  ///< something starts it again when it ends with 75

  std::filesystem::path resp_certificate{}, resp_key{};  ///< with them clients talk by TLS

  bool wants_client_tls =
      false;  ///< The cluster that is created serves other machines, with certificates of its CA.
  bool is_resp_given = false;
  std::string
      monitor_allowed_hosts{};  ///< Further DNS names under which the dashboard is served, with commas.
  std::optional<std::string>
      options_to_save{};  ///< The options of `create` or `join`, as TOML for later starts.

  /// If this is set, the node partitions the cluster once enough nodes are up. 0 stands for the default
  /// number.
  std::optional<std::uint32_t> partitions{};
  /// Under lasting overload, new requests that would wait longer in a queue are refused. 0 admits them all.
  std::chrono::milliseconds queue_time{400};
  std::uint32_t partition_copies = 3;
  /// The node moves the cluster's keys to disk, once its upgrade is finalized. They never move back.
  bool moves_keys_to_disk = true;
  /// Keys on disk may use this many MiB for caches and unwritten changes. With 0, it follows from the memory.
  std::uint64_t storage_memory_mib = 0;
  std::shared_ptr<cluster::restore_request> restore_options{};  ///< Only the command `create` sets this.

  /// After how much silence behind T_interval another leader is elected.
  [[nodiscard]] std::chrono::milliseconds leader_silence() const {
    return std::min(std::max(election_timeout, lease - interval), timeout);  // an election waits for leases
  }

  /// Settings that have less effect than they seem to; a clause each.
  [[nodiscard]] std::vector<std::string> doubts() const;

  /// Empty if the options can work, else what is wrong and what was expected.
  [[nodiscard]] std::string validate() const;
};

/// Thrown by parse_options: what to print and how to end.
struct options_exit : std::runtime_error {
  options_exit(int exit_code, const std::string& text) : std::runtime_error{text}, code{exit_code} {}
  int code;  ///< 0 for help, 2 for options that cannot work
};

/// Reads the command line (argv[0] is `node`, `create` or `join`) and the TOML file that it names; the
/// command line wins. The file has the names of the command line: `resp = "127.0.0.1:7101"`, `peers =
/// ["2=127.0.0.1:7002"]`. `program` is who reads them, for the help.
node_options parse_options(int argc, char** argv, const std::string& program = "bulwark");
/// The same with those of an application, which are set by it.
node_options parse_options(int argc, char** argv, const std::string& program,
                           const std::vector<application_option>& more);

}  // namespace bulwark::node
