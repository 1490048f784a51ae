// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <filesystem>
#include <string>

#include "bulwark/cluster/unique_fd.hpp"
#include "bulwark/load/process.hpp"

namespace bulwark::cluster_test {

/// Private network and mount namespaces for the calling thread and the processes that it starts. They have
/// only loopback. The test defines the host names; all other names go to a name server that never answers.
class small_world {
 public:
  /// Returns why the namespaces cannot be created here, or an empty string if they can.
  [[nodiscard]] static std::string unavailable_reason();

  /// Throws std::system_error.
  small_world();
  /// Returns the calling thread to its original namespaces.
  ~small_world();
  small_world(const small_world&) = delete;
  small_world& operator=(const small_world&) = delete;

  /// Replaces the contents of /etc/hosts with lines such as "127.0.0.1 n2.test".
  void name_hosts(const std::string& lines) const;

 private:
  load::temporary_directory files_;
  cluster::unique_fd network_before_;
  cluster::unique_fd files_before_;
  cluster::unique_fd silent_server_;
};

}  // namespace bulwark::cluster_test
