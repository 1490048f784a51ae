// SPDX-License-Identifier: BSD-3-Clause
#include "process_end.hpp"

#include <fcntl.h>
#include <unistd.h>

#include <cerrno>
#include <chrono>
#include <cstdio>
#include <cstdlib>
#include <fstream>
#include <string>
#include <vector>

#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/cluster/unique_fd.hpp"
#include "logging.hpp"

namespace bulwark::node {
namespace {

constexpr const char* restart_variable = "BULWARK_RESTARTED_PID";

}  // namespace

int exit_code_for_data_problem(const std::filesystem::path& data) {
  if (cluster::launcher_link::of_process().exists()) return exit_data;
  const cluster::unique_fd probe{::open(data.c_str(), O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600)};
  const int error = probe ? ::posix_fallocate(probe.get(), 0, 1 << 20) : errno;
  std::error_code ignored;
  const bool is_temporary = error == ENOSPC || error == EDQUOT || error == EROFS ||
                            std::filesystem::space(data, ignored).available == 0;
  return is_temporary ? exit_not_started : exit_data;
}

int exit_code_for_tls_problem(const tls_files& files) try {
  const auto now = std::chrono::system_clock::now();
  const bool is_under_systemd = std::getenv("NOTIFY_SOCKET") != nullptr;
  for (const auto& file : {files.certificate, files.authority})
    if (const auto facts = read_certificate(file);
        facts.not_before > now || (facts.not_after < now && is_under_systemd))
      return exit_not_started;
  return exit_usage;
} catch (const std::runtime_error&) {
  return exit_usage;
}

void end_process(int code) {
  finish_output();
  ::_exit(code);
}

void restart_in_place() {
  std::vector<std::string> words;
  std::ifstream command_line{"/proc/self/cmdline"};
  for (std::string word; std::getline(command_line, word, '\0');) words.push_back(word);
  std::vector<char*> arguments;
  arguments.reserve(words.size() + 1);
  for (auto& word : words) arguments.push_back(word.data());
  arguments.push_back(nullptr);
  ::setenv(restart_variable, std::to_string(::getpid()).c_str(), 1);
  ::close_range(3, ~0U, CLOSE_RANGE_CLOEXEC);
  std::error_code ignored;
  // Prefer the real path if it still exists, because it determines the name of the process.
  ::execv(std::filesystem::read_symlink("/proc/self/exe", ignored).c_str(), arguments.data());
  ::execv("/proc/self/exe", arguments.data());
  std::perror("the node cannot restart itself; start it again");
  end_process(exit_to_restart);
}

bool is_restart_in_place() {
  const char* restarted = std::getenv(restart_variable);
  return restarted != nullptr && restarted == std::to_string(::getpid());
}

}  // namespace bulwark::node
