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

/// Lies in memory that both processes see.
struct output_relay::shared_state {
  std::atomic<bool> busy = false;  ///< something was read and is not written yet
};

namespace {

constexpr std::array<int, 2> streams{STDOUT_FILENO, STDERR_FILENO};

/// Neither files, which take everything, nor devices such as /dev/null.
bool may_stand_still(int fd) {
  struct stat facts {};
  return ::fstat(fd, &facts) == 0 &&
         (S_ISFIFO(facts.st_mode) || S_ISSOCK(facts.st_mode) || ::isatty(fd) == 1);
}

bool are_same(int one, int other) {
  struct stat a {
  }, b{};
  return ::fstat(one, &a) == 0 && ::fstat(other, &b) == 0 && a.st_dev == b.st_dev && a.st_ino == b.st_ino;
}

/// Ends a write that waits after all: between poll() and write(), another process may have filled the pipe.
class write_limit {
 public:
  write_limit() { set(50ms); }
  ~write_limit() { set(0ms); }
  write_limit(const write_limit&) = delete;
  write_limit& operator=(const write_limit&) = delete;

 private:
  static void set(std::chrono::microseconds time) {
    const timeval value{0, static_cast<suseconds_t>(time.count())};
    const itimerval timer{value, value};
    ::setitimer(ITIMER_REAL, &timer, nullptr);
  }
};

/// One stream on its way, in the process that passes it on.
class relayed_stream {
 public:
  relayed_stream(int from, int to, const line_queue::loss_line& tell)
      : from_{from}, to_{to}, queue_{output_relay::bytes_max, tell} {}

  [[nodiscard]] bool is_open() const { return static_cast<bool>(from_); }
  [[nodiscard]] bool has_rest() const { return !queue_.empty(); }
  [[nodiscard]] pollfd input() const { return {.fd = from_.get(), .events = POLLIN, .revents = 0}; }
  [[nodiscard]] pollfd output() const {
    return {.fd = queue_.empty() ? -1 : to_.get(), .events = POLLOUT, .revents = 0};
  }

  void take() {
    std::array<char, 65536> text;
    const auto got = ::read(from_.get(), text.data(), text.size());
    if (got > 0 && to_) queue_.push({text.data(), static_cast<std::size_t>(got)});
    if (got == 0 || (got < 0 && errno != EINTR && errno != EAGAIN)) from_.reset();
  }

  /// Returns whether the reader took something.
  bool pass_on() {
    const auto text = queue_.front().substr(0, PIPE_BUF);  // fits at once if poll() says that there is room
    const auto written = [&] {
      const write_limit limit;
      return ::write(to_.get(), text.data(), text.size());
    }();
    if (written >= 0) {
      queue_.pop(static_cast<std::size_t>(written));
      return written > 0;
    }
    if (errno == EINTR || errno == EAGAIN) return false;
    to_.reset();  // nobody will read it any more
    while (!queue_.empty()) queue_.pop(queue_.front().size());
    return false;
  }

 private:
  unique_fd from_;
  unique_fd to_;
  line_queue queue_;
};

/// The life of the other process.
void relay(std::vector<relayed_stream>& all, std::atomic<bool>& busy) {
  auto last_progress = clock::now();
  for (;;) {
    const bool is_open = std::ranges::any_of(all, &relayed_stream::is_open);
    const bool has_rest = std::ranges::any_of(all, &relayed_stream::has_rest);
    if (!has_rest) busy = false;
    if (!is_open && (!has_rest || clock::now() - last_progress > output_relay::patience)) return;
    std::vector<pollfd> watched;
    for (const auto& one : all) watched.insert(watched.end(), {one.input(), one.output()});
    ::poll(watched.data(), watched.size(), is_open ? -1 : 100);
    for (std::size_t i = 0; i < all.size(); ++i) {
      if (watched[2 * i].revents != 0) {
        busy = true;
        all[i].take();
        if (!all[i].is_open()) last_progress = clock::now();
      }
      if (watched[2 * i + 1].revents != 0 && all[i].pass_on()) last_progress = clock::now();
    }
  }
}

/// Leaves behind what this process has of the other: its terminal, its signals, its descriptors.
void come_apart(const std::vector<int>& kept) {
  ::setsid();
  ::prctl(PR_SET_NAME, "output relay");
  for (const int signal : {SIGINT, SIGTERM, SIGHUP, SIGQUIT, SIGPIPE, SIGTSTP, SIGTTOU, SIGUSR1, SIGUSR2})
    ::signal(signal, SIG_IGN);
  struct sigaction interrupt {};
  interrupt.sa_handler = [](int) {};
  ::sigaction(SIGALRM, &interrupt, nullptr);  // without SA_RESTART: a write ends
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
  unique_fd out;
  unique_fd in;
};

std::optional<pipe_ends> make_inner_pipe() {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return std::nullopt;
  return pipe_ends{unique_fd{ends[0]}, unique_fd{ends[1]}};
}

}  // namespace

output_relay::output_relay(const line_queue::loss_line& tell, which chosen) {
  std::cout.flush();
  std::fflush(nullptr);
  if (!start(tell, chosen)) originals_ = {};
}

bool output_relay::start(const line_queue::loss_line& tell, which chosen) {
  // Two names of one place stay one stream, for the order of its lines.
  const bool are_one = chosen == which::both && are_same(STDOUT_FILENO, STDERR_FILENO);
  std::array<std::optional<pipe_ends>, 2> pipes;
  for (std::size_t i = chosen == which::both ? 0 : 1; i < streams.size(); ++i) {
    if (!may_stand_still(streams[i])) continue;
    originals_[i].reset(::fcntl(streams[i], F_DUPFD_CLOEXEC, 3));
    if (i == 0 || !are_one) pipes[i] = make_inner_pipe();
    if (!originals_[i] || !(pipes[i] || (are_one && pipes[0]))) return false;
  }
  if (!originals_[0] && !originals_[1]) return false;
  void* memory =
      ::mmap(nullptr, sizeof(shared_state), PROT_READ | PROT_WRITE, MAP_SHARED | MAP_ANONYMOUS, -1, 0);
  if (memory == MAP_FAILED) return false;
  shared_ = new (memory) shared_state;

  pid_ = ::fork();
  if (pid_ < 0) return false;
  if (pid_ == 0) {
    std::vector<relayed_stream> all;
    std::vector<int> kept;
    for (std::size_t i = 0; i < streams.size(); ++i) {
      if (!pipes[i]) continue;
      kept.insert(kept.end(), {pipes[i]->out.get(), originals_[i].get()});
      all.emplace_back(pipes[i]->out.release(), originals_[i].release(), tell);
    }
    std::ranges::sort(kept);
    come_apart(kept);
    relay(all, shared_->busy);
    ::_exit(0);
  }
  for (std::size_t i = 0; i < streams.size(); ++i)
    if (originals_[i]) ::dup2((pipes[i] ? pipes[i] : pipes[0])->in.get(), streams[i]);
  if (originals_[0] && ::isatty(originals_[0].get()) == 1) std::setvbuf(stdout, nullptr, _IOLBF, 0);
  return true;
}

output_relay::~output_relay() {
  if (pid_ <= 0) return;
  std::cout.flush();
  std::fflush(nullptr);
  // The other process ends when nobody can write any more, which includes this one.
  for (std::size_t i = 0; i < streams.size(); ++i)
    if (originals_[i]) ::dup2(originals_[i].get(), streams[i]);
  const auto until = clock::now() + patience + 1s;
  while (::waitpid(pid_, nullptr, WNOHANG) == 0 && clock::now() < until) ::poll(nullptr, 0, 2);
  ::munmap(shared_, sizeof(shared_state));
}

void output_relay::flush(std::chrono::milliseconds limit) const {
  if (pid_ <= 0) return;
  const auto has_rest = [this] {
    for (std::size_t i = 0; i < streams.size(); ++i) {
      int waiting = 0;
      if (originals_[i] && ::ioctl(streams[i], FIONREAD, &waiting) == 0 && waiting > 0) return true;
    }
    return shared_->busy.load();  // asked last: it is set before something leaves the pipe
  };
  for (const auto until = clock::now() + limit; has_rest() && clock::now() < until;) ::poll(nullptr, 0, 1);
}

}  // namespace bulwark::cluster
