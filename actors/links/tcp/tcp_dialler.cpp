// SPDX-License-Identifier: BSD-3-Clause
#include "tcp_dialler.hpp"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include <algorithm>
#include <cerrno>
#include <chrono>
#include <list>
#include <mutex>
#include <optional>
#include <string>
#include <system_error>
#include <utility>
#include <vector>

namespace bulwark {

namespace {

using std::chrono::steady_clock;

constexpr auto dialler_turn_max = std::chrono::seconds{10};

}  // namespace

struct tcp_dialler::state : std::enable_shared_from_this<state> {
  struct wish {
    peer_address where;
    std::size_t first = 0;
    taker done;
  };
  /// First its name is looked up, if it has one, and then there is an attempt.
  struct dial_under_way {
    wish what;
    instant lookup_deadline{};
    std::shared_ptr<std::optional<host_addresses>> found{};  ///< guarded by the mutex
    std::optional<dial_attempt> attempt{};

    [[nodiscard]] bool is_over() const { return attempt && attempt->is_over(); }
    [[nodiscard]] instant deadline() const { return attempt ? attempt->deadline() : lookup_deadline; }
  };

  explicit state(tcp_dialler_options given) : options{given} {
    if (!wake) throw std::system_error(errno, std::generic_category(), "cannot make an event descriptor");
  }

  void ring() const {
    const std::uint64_t one = 1;
    [[maybe_unused]] const auto written = ::write(wake.get(), &one, sizeof one);
  }

  // -- in the thread

  void run();
  /// False once all this is over.
  bool begin_wishes();
  void begin(wish what);
  void connect(dial_under_way& one, host_addresses host);
  void take_found(dial_under_way& one, instant now);
  void wait();

  const tcp_dialler_options options;
  const tcp_socket wake{::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK)};

  std::mutex mutex;  ///< guards the two below
  bool stopped = false;
  std::vector<wish> wishes;

  std::list<dial_under_way> under_way;
  std::vector<pollfd> waits;  ///< the bell, and those under way, in their order
};

bool tcp_dialler::state::begin_wishes() {
  std::vector<wish> taken;
  {
    const std::lock_guard guard{mutex};
    if (stopped) return false;
    taken.swap(wishes);
  }
  for (auto& one : taken) begin(std::move(one));
  return true;
}

void tcp_dialler::state::begin(wish what) {
  auto& one = under_way.emplace_back(dial_under_way{.what = std::move(what)});
  if (auto known = known_addresses(one.what.where.host)) return connect(one, std::move(*known));
  one.lookup_deadline = steady_clock::now() + options.lookup_timeout;
  one.found = std::make_shared<std::optional<host_addresses>>();
  options.lookups->find(
      one.what.where.host, one.found,
      [self = weak_from_this(), into = std::weak_ptr{one.found}](const host_addresses& all) {
        const auto alive = self.lock();
        const auto wanted = into.lock();
        if (!alive || !wanted) return;
        {
          const std::lock_guard guard{alive->mutex};
          *wanted = all;
        }
        alive->ring();
      });
}

void tcp_dialler::state::connect(dial_under_way& one, host_addresses host) {
  one.attempt.emplace(std::move(host), one.what.where.port, one.what.first, options.connect_timeout,
                      steady_clock::now());
}

void tcp_dialler::state::take_found(dial_under_way& one, instant now) {
  std::optional<host_addresses> found;
  {
    const std::lock_guard guard{mutex};
    found.swap(*one.found);
  }
  const auto limit = std::chrono::ceil<std::chrono::milliseconds>(options.lookup_timeout).count();
  if (!found && now >= one.lookup_deadline)
    found = host_addresses{.all = {},
                           .problem = "its name was not resolved within " + std::to_string(limit) +
                                      " ms: the name server does not answer",
                           .is_name = true};
  if (found) connect(one, std::move(*found));
}

void tcp_dialler::state::wait() {
  const auto now = steady_clock::now();
  auto until = now + dialler_turn_max;
  waits.assign(1, {wake.get(), POLLIN, 0});
  for (const auto& one : under_way) {
    const bool connects = one.attempt && !one.is_over();
    waits.push_back({connects ? one.attempt->socket() : -1, POLLOUT, 0});
    until = std::min<instant>(until, one.is_over() ? now : one.deadline());
  }
  const auto left = std::chrono::ceil<std::chrono::milliseconds>(std::max<duration>(until - now, {}));
  if (::poll(waits.data(), waits.size(), static_cast<int>(left.count())) < 0)
    for (auto& one : waits) one.revents = 0;
  std::uint64_t rung = 0;
  while (::read(wake.get(), &rung, sizeof rung) > 0) {
  }
}

void tcp_dialler::state::run() {
  while (begin_wishes()) {
    wait();
    const auto now = steady_clock::now();
    auto ready = waits.begin() + 1;
    for (auto& one : under_way) {
      const bool has_news = ready++->revents != 0;
      if (one.attempt)
        one.attempt->advance(has_news, now);
      else
        take_found(one, now);
      if (one.is_over()) one.what.done(one.attempt->take());
    }
    under_way.remove_if([](const dial_under_way& one) { return one.is_over(); });
  }
}

tcp_dialler::tcp_dialler(tcp_dialler_options options)
    : state_{std::make_shared<state>(options)}, thread_{[shared = state_] { shared->run(); }} {}

tcp_dialler::~tcp_dialler() {
  {
    const std::lock_guard guard{state_->mutex};
    state_->stopped = true;
  }
  state_->ring();
  // A callback may hold the last reference to the owner of this.
  if (thread_.get_id() == std::this_thread::get_id())
    thread_.detach();
  else
    thread_.join();
}

void tcp_dialler::dial(peer_address where, std::size_t first, taker done) {
  {
    const std::lock_guard guard{state_->mutex};
    state_->wishes.push_back({std::move(where), first, std::move(done)});
  }
  state_->ring();
}

}  // namespace bulwark
