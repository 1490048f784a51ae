// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <string>
#include <vector>

#include "bulwark/load/local_cluster.hpp"
#include "bulwark/load/port_block.hpp"
#include "bulwark/load/process.hpp"
#include "test_paths.hpp"

/// Shared code of the launcher tests.
namespace bulwark::launcher_test {

using namespace std::chrono_literals;

/// A directory and ports for a cluster that a test starts from the command line. The destructor stops the
/// cluster.
class place {
 public:
  explicit place(std::string program = BULWARK_PROGRAM)
      : program_{std::move(program)}, directory_{"bulwark place"} {}
  ~place() { run({"down"}); }
  place(const place&) = delete;
  place& operator=(const place&) = delete;

  std::filesystem::path directory() const { return directory_.path() / "my cluster"; }
  std::filesystem::path folder() const { return directory_.path(); }
  std::uint16_t port(std::uint32_t offset) const { return ports_.at(offset); }
  std::string base_port() const { return std::to_string(ports_.base()); }

  std::vector<std::string> line(std::vector<std::string> words) const {
    words.insert(words.begin(), program_);
    words.insert(words.end(), {"--dir", directory().string()});
    return words;
  }
  load::run_result run(const std::vector<std::string>& words, duration timeout = 40s) const {
    return load::run(line(words), timeout);
  }
  load::run_result up(const std::string& nodes = "1") const {
    return run({"up", "-d", "--nodes", nodes, "--base-port", base_port()});
  }

 private:
  std::string program_;
  load::port_block ports_;
  load::temporary_directory directory_;
};

/// Returns the processes whose command line contains the directory.
std::vector<pid_t> processes_in(const std::filesystem::path& directory);

}  // namespace bulwark::launcher_test
