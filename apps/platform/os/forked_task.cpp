// SPDX-License-Identifier: BSD-3-Clause
#include "os/forked_task.hpp"

#include <fcntl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include <array>
#include <cerrno>
#include <csignal>
#include <cstring>
#include <iostream>

#include "bulwark/actors/core/wire.hpp"
#include "bulwark/cluster/failure.hpp"
#include "bulwark/cluster/unique_fd.hpp"

namespace bulwark::cluster {

namespace {

/// Returns the exit code, the text and the advice.
std::string outcome_of_task(const std::function<void()>& task) {
  std::string outcome;
  const auto set = [&](exit_code code, const std::string& text, const std::string& advice) {
    wire_writer{outcome}.write(static_cast<std::uint8_t>(code), text, advice);
  };
  try {
    task();
    set(exit_code::ok, {}, {});
  } catch (const failure& cause) {
    set(cause.code(), cause.what(), cause.advice());
  } catch (const std::exception& cause) {
    set(exit_code::unhealthy, cause.what(), {});
  }
  return outcome;
}

std::string read_to_end(int descriptor) {
  std::string text;
  std::array<char, 4096> buffer{};
  for (;;) {
    const auto size = ::read(descriptor, buffer.data(), buffer.size());
    if (size > 0) text.append(buffer.data(), static_cast<std::size_t>(size));
    if (size == 0 || (size < 0 && errno != EINTR)) return text;
  }
}

}  // namespace

void run_forked(const std::function<void()>& task) {
  std::cout.flush();
  std::array<int, 2> ends{-1, -1};
  const pid_t child = ::pipe2(ends.data(), O_CLOEXEC) == 0 ? ::fork() : -1;
  const unique_fd input{ends[0]};
  unique_fd output{ends[1]};
  if (child < 0)
    throw failure{exit_code::unhealthy, std::string{"cannot start a process: "} + std::strerror(errno)};
  if (child == 0) {
    ::prctl(PR_SET_PDEATHSIG, SIGKILL);
    const auto outcome = outcome_of_task(task);
    ::_exit(::write(output.get(), outcome.data(), outcome.size()) < 0 ? 1 : 0);
  }
  output = unique_fd{};
  const auto outcome = read_to_end(input.get());
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) continue;

  std::uint8_t code = 0;
  std::string text, advice;
  if (!wire_reader{outcome}.read(code, text, advice))
    throw failure{exit_code::unhealthy,
                  std::string{"a child process has ended: "} +
                      (WIFSIGNALED(status) ? ::strsignal(WTERMSIG(status)) : "it has exited")};
  if (code != 0) throw failure{static_cast<exit_code>(code), text, advice};
}

}  // namespace bulwark::cluster
