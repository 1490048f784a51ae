// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <atomic>
#include <chrono>
#include <cstdint>
#include <string>

namespace bulwark::node {

enum class node_phase : std::uint8_t { starting, up, draining };

/// What of a node outlives its actors and is read by several of them. Thread-safe.
struct node_facts {
  std::string id;  ///< "n1"
  std::string cluster;
  std::string listen;  ///< host:port, with the real port
  std::uint64_t incarnation = 0;
  std::chrono::steady_clock::time_point started{};
  std::atomic<node_phase> phase{node_phase::starting};
  std::string monitor;               ///< host:port; empty: it is off
  std::string admin;                 ///< host:port as others dial it; empty: it has none
  bool is_supervised = false;        ///< see node_options
  std::atomic<int> exit_code{0};     ///< after an orderly stop
  bool is_restart = false;           ///< Another process has run in its data directory before.
  std::uint32_t launched_nodes = 0;  ///< A launcher runs the nodes from n1 up to this one.
  std::string app_version;           ///< This is empty if the application has none.
};

}  // namespace bulwark::node
