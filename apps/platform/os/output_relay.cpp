// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/cluster/output_relay.hpp"

#include <fcntl.h>
#include <linux/close_range.h>
#include <poll.h>
#include <sys/ioctl.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/stat.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

#include <algorithm>
#include <atomic>
#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdio>
#include <iostream>
#include <new>
#include <optional>
#include <utility>
#include <vector>

namespace bulwark::cluster {

using clock = std::chrono::steady_clock;
using namespace std::chrono_literals;

/// This state is stored in memory that both processes share.
struct output_relay::shared_state {
  std::atomic<bool> busy = false;  ///< The relay has read output that it has not written yet.
};

namespace {

constexpr std::array<int, 2> streams{STDOUT_FILENO, STDERR_FILENO};

/// Returns whether a reader can block writes. That is not the case for files or for devices such as
/// /dev/null.
bool may_block(int fd) {
  struct stat info {};
  return ::fstat(fd, &info) == 0 && (S_ISFIFO(info.st_mode) || S_ISSOCK(info.st_mode) || ::isatty(fd) == 1);
}

bool is_same_file(int first, int second) {
  struct stat a {
  }, b{};
  return ::fstat(first, &a) == 0 && ::fstat(second, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/// Interrupts a write that blocks because another process filled the pipe between poll() and write().
class write_timeout {
 public:
  write_timeout() { set(50ms); }
  ~write_timeout() { set(0ms); }
  write_timeout(const write_timeout&) = delete;
  write_timeout& operator=(const write_timeout&) = delete;

 private:
  static void set(std::chrono::microseconds time) {
    const timeval value{0, static_cast<suseconds_t>(time.count())};
    const itimerval timer{value, value};
    ::setitimer(ITIMER_REAL, &timer, nullptr);
  }
};

/// Forwards one stream within the relay process.
class relayed_stream {
 public:
  relayed_stream(int from, int to, const line_queue::loss_line& describe_loss)
      : from_{from}, to_{to}, queue_{output_relay::bytes_max, describe_loss} {}

  [[nodiscard]] bool is_open() const { return static_cast<bool>(from_); }
  [[nodiscard]] bool has_pending() const { return !queue_.empty(); }
  [[nodiscard]] pollfd input() const { return {.fd = from_.get(), .events = POLLIN, .revents = 0}; }
  [[nodiscard]] pollfd output() const {
    return {.fd = queue_.empty() ? -1 : to_.get(), .events = POLLOUT, .revents = 0};
  }

  void read_input() {
    std::array<char, 65536> text;
    const auto bytes_read = ::read(from_.get(), text.data(), text.size());
    if (bytes_read > 0 && to_) queue_.push({text.data(), static_cast<std::size_t>(bytes_read)});
    if (bytes_read == 0 || (bytes_read < 0 && errno != EINTR && errno != EAGAIN)) from_.reset();
  }

  /// Returns whether the reader accepted any bytes.
  bool write_output() {
    const auto text = queue_.front().substr(0, PIPE_BUF);  // This much fits whenever poll() reports room.
    const auto written = [&] {
      const write_timeout timeout;
      return ::write(to_.get(), text.data(), text.size());
    }();
    if (written >= 0) {
      queue_.pop(static_cast<std::size_t>(written));
      return written > 0;
    }
    if (errno == EINTR || errno == EAGAIN) return false;
    to_.reset();  // The reader is gone.
    while (!queue_.empty()) queue_.pop(queue_.front().size());
    return false;
  }

 private:
  unique_fd from_;
  unique_fd to_;
  line_queue queue_;
};

/// Runs the main loop of the relay process.
void relay(std::vector<relayed_stream>& relayed, std::atomic<bool>& busy) {
  auto last_progress = clock::now();
  for (;;) {
    const bool is_open = std::ranges::any_of(relayed, &relayed_stream::is_open);
    const bool has_pending = std::ranges::any_of(relayed, &relayed_stream::has_pending);
    if (!has_pending) busy = false;
    if (!is_open && (!has_pending || clock::now() - last_progress > output_relay::patience)) return;
    std::vector<pollfd> watched;
    for (const auto& stream : relayed) watched.insert(watched.end(), {stream.input(), stream.output()});
    ::poll(watched.data(), watched.size(), is_open ? -1 : 100);
    for (std::size_t i = 0; i < relayed.size(); ++i) {
      if (watched[2 * i].revents != 0) {
        busy = true;
        relayed[i].read_input();
        if (!relayed[i].is_open()) last_progress = clock::now();
      }
      if (watched[2 * i + 1].revents != 0 && relayed[i].write_output()) last_progress = clock::now();
    }
  }
}

/// Drops the inherited terminal, signal handlers and descriptors, except the sorted descriptors in `kept`.
void detach_from_parent(const std::vector<int>& kept) {
  ::setsid();
  ::prctl(PR_SET_NAME, "output relay");
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE, SIGTSTP, SIGTTOU, SIGUSR1, SIGUSR2})
    ::signal(signal, SIG_IGN);
  struct sigaction interrupt {};
  interrupt.sa_handler = [](int) {};
  ::sigaction(SIGALRM, &interrupt, nullptr);  // Without SA_RESTART, the signal interrupts a write.
  sigset_t none;
  ::sigemptyset(&none);
  ::sigprocmask(SIG_SETMASK, &none, nullptr);
  unsigned next = 0;
  for (const int fd : kept) {
    if (static_cast<unsigned>(fd) > next) ::close_range(next, static_cast<unsigned>(fd) - 1, 0);
    next = static_cast<unsigned>(fd) + 1;
  }
  ::close_range(next, ~0U, 0);
  static_cast<void>(!::chdir("/"));
}

struct pipe_ends {
  unique_fd read_end;
  unique_fd write_end;
};

std::optional<pipe_ends> make_inner_pipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return std::nullopt;
  return pipe_ends{unique_fd{ends[0]}, unique_fd{ends[1]}};
}

}  // namespace

output_relay::output_relay(const line_queue::loss_line& describe_loss, which chosen) {
  std::cout.flush();
  std::fflush(nullptr);
  if (!start(describe_loss, chosen)) originals_ = {};
}

bool output_relay::start(const line_queue::loss_line& describe_loss, which chosen) {
  // If both streams have the same target, they share one pipe so that their lines stay in order.
  const bool share_target = chosen == which::both && is_same_file(STDOUT_FILENO, STDERR_FILENO);
  std::array<std::optional<pipe_ends>, 2> pipes;
  for (std::size_t i = chosen == which::both ? 0 : 1; i < streams.size(); ++i) {
    if (!may_block(streams[i])) continue;
    originals_[i].reset(::fcntl(streams[i], F_DUPFD_CLOEXEC, 3));
    if (i == 0 || !share_target) pipes[i] = make_inner_pipe();
    if (!originals_[i] || !(pipes[i] || (share_target && pipes[0]))) return false;
  }
  if (!originals_[0] && !originals_[1]) return false;
  void* memory =
      ::mmap(nullptr, sizeof(shared_state), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return false;
  shared_ = new (memory) shared_state;

  pid_ = ::fork();
  if (pid_ < 0) return false;
  if (pid_ == 0) {
    std::vector<relayed_stream> relayed;
    std::vector<int> kept;
    for (std::size_t i = 0; i < streams.size(); ++i) {
      if (!pipes[i]) continue;
      kept.insert(kept.end(), {pipes[i]->read_end.get(), originals_[i].get()});
      relayed.emplace_back(pipes[i]->read_end.release(), originals_[i].release(), describe_loss);
    }
    std::ranges::sort(kept);
    detach_from_parent(kept);
    relay(relayed, shared_->busy);
    ::_exit(0);
  }
  for (std::size_t i = 0; i < streams.size(); ++i)
    if (originals_[i]) ::dup2((pipes[i] ? pipes[i] : pipes[0])->write_end.get(), streams[i]);
  if (originals_[0] && ::isatty(originals_[0].get()) == 1) std::setvbuf(stdout, nullptr, _IOLBF, 0);
  return true;
}

output_relay::~output_relay() {
  if (pid_ <= 0) return;
  std::cout.flush();
  std::fflush(nullptr);
  // The relay exits when all writers have closed its pipes, including this process.
  for (std::size_t i = 0; i < streams.size(); ++i)
    if (originals_[i]) ::dup2(originals_[i].get(), streams[i]);
  const auto deadline = clock::now() + patience + 1s;
  while (::waitpid(pid_, nullptr, WNOHANG) == 0 && clock::now() < deadline) ::poll(nullptr, 0, 2);
  ::munmap(shared_, sizeof(shared_state));
}

void output_relay::flush(std::chrono::milliseconds timeout) const {
  if (pid_ <= 0) return;
  const auto has_pending = [this] {
    for (std::size_t i = 0; i < streams.size(); ++i) {
      int waiting = 0;
      if (originals_[i] && ::ioctl(streams[i], FIONREAD, &waiting) == 0 && waiting > 0) return true;
    }
    return shared_->busy.load();  // This is checked last, because the relay sets it before reading the pipe.
  };
  for (const auto deadline = clock::now() + timeout; has_pending() && clock::now() < deadline;)
    ::poll(nullptr, 0, 1);
}

}  // namespace bulwark::cluster
