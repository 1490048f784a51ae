// SPDX-License-Identifier: BSD-3-Clause
// Goal: the reader of a process's output never blocks that process, and the last output is delivered however
// the process exits.
// Method: processes write more than a pipe holds, to a reader that stalls for a while.
#include "bulwark/cluster/output_relay.hpp"

#include <fcntl.h>
#include <gmock/gmock.h>
#include <gtest/gtest.h>
#include <sys/wait.h>
#include <unistd.h>

#include <chrono>
#include <csignal>
#include <functional>
#include <iostream>
#include <string>

namespace bulwark::cluster {
namespace {

using namespace std::chrono_literals;
using testing::EndsWith;
using testing::HasSubstr;
using clock = std::chrono::steady_clock;

/// A child whose standard output and standard error are one small pipe.
class writing_process {
 public:
  explicit writing_process(const std::function<void()>& body) {
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) throw std::runtime_error{"no pipe"};
    reading_.reset(ends[0]);
    unique_fd writing{ends[1]};
    ::fcntl(writing.get(), F_SETPIPE_SZ, 4096);
    pid_ = ::fork();
    if (pid_ != 0) return;
    ::dup2(writing.get(), STDOUT_FILENO);
    ::dup2(writing.get(), STDERR_FILENO);
    writing.reset();
    body();
    ::_exit(0);
  }

  /// Returns how long the process took to exit, or a minute if it had to be killed.
  std::chrono::milliseconds await_exit() const {
    const auto began = clock::now();
    while (::waitpid(pid_, nullptr, WNOHANG) == 0) {
      if (clock::now() - began > 20s) {
        ::kill(pid_, SIGKILL);
        ::waitpid(pid_, nullptr, 0);
        return 1min;
      }
      ::usleep(5000);
    }
    return std::chrono::duration_cast<std::chrono::milliseconds>(clock::now() - began);
  }

  std::string read_all() const {
    std::string text;
    std::array<char, 65536> part{};
    for (ssize_t bytes_read = 0; (bytes_read = ::read(reading_.get(), part.data(), part.size())) > 0;)
      text.append(part.data(), static_cast<std::size_t>(bytes_read));
    return text;
  }

 private:
  unique_fd reading_;
  pid_t pid_ = 0;
};

std::string left_out(std::uint64_t lines) { return std::to_string(lines) + " lines were left out\n"; }

void write_lines(std::size_t bytes) {
  const std::string line = std::string(99, '.') + "\n";
  for (std::size_t sum = 0; sum < bytes; sum += line.size())
    static_cast<void>(!::write(STDERR_FILENO, line.data(), line.size()));
}

TEST(output_relay, a_process_that_nobody_reads_goes_on_and_tells_later_what_was_lost) {
  const writing_process process([] {
    const output_relay relay{left_out};
    write_lines(3 * output_relay::bytes_max);
    std::cout << "the end" << std::endl;
    ::_exit(0);  // as a crash does
  });
  EXPECT_LT(process.await_exit(), 15s);
  const auto text = process.read_all();
  EXPECT_THAT(text, HasSubstr(" lines were left out\n"));
  EXPECT_THAT(text, EndsWith("the end\n"));
  EXPECT_LT(text.size(), output_relay::bytes_max + std::size_t{2} * 65536);
}

TEST(output_relay, keeps_all_lines_and_their_order_for_who_reads) {
  const writing_process process([] {
    const output_relay relay{left_out};
    for (int i = 0; i < 2000; ++i) (i % 2 == 0 ? std::cout : std::cerr) << i << std::endl;
  });
  std::string expected;
  for (int i = 0; i < 2000; ++i) expected += std::to_string(i) + "\n";
  EXPECT_EQ(process.read_all(), expected);
  EXPECT_LT(process.await_exit(), 15s);
}

TEST(output_relay, flush_waits_until_the_reader_has_it_and_no_longer_than_it_may) {
  const writing_process read([] {
    const output_relay relay{left_out};
    std::cerr << "last words\n";
    relay.flush(10s);
    ::_exit(0);
  });
  EXPECT_EQ(read.read_all(), "last words\n");
  EXPECT_LT(read.await_exit(), 9s);
  const writing_process unread([] {
    const output_relay relay{left_out};
    write_lines(100'000);
    relay.flush(200ms);
    ::_exit(0);
  });
  EXPECT_LT(unread.await_exit(), 9s);
}

TEST(output_relay, ends_soon_after_its_process_though_nobody_reads) {
  const writing_process process([] {
    const output_relay relay{left_out};
    write_lines(100'000);
  });  // The destructor waits for the relay.
  const auto took = process.await_exit();
  EXPECT_GE(took, output_relay::patience - 100ms);
  EXPECT_LT(took, 15s);
}

TEST(output_relay, leaves_the_descriptors_of_others_as_they_are) {
  const writing_process process([] {
    const int shared = ::dup(STDERR_FILENO);
    const output_relay relay{left_out};
    write_lines(1000);
    relay.flush(5s);
    const bool waits = (::fcntl(shared, F_GETFL) & O_NONBLOCK) == 0;
    ::dprintf(shared, waits ? "as it was" : "changed");
    ::_exit(0);
  });
  EXPECT_THAT(process.read_all(), EndsWith("as it was"));
  EXPECT_LT(process.await_exit(), 15s);
}

}  // namespace
}  // namespace bulwark::cluster
