// SPDX-License-Identifier: BSD-3-Clause
#include "tcp_lookups.hpp"

#include <deque>
#include <map>
#include <mutex>
#include <system_error>
#include <thread>
#include <utility>
#include <vector>

namespace bulwark {

struct tcp_lookups::state : std::enable_shared_from_this<state> {
  struct asked_by {
    std::weak_ptr<void> wanted;
    answer done;
  };

  state(std::size_t most, asker given) : threads_max{most}, ask{std::move(given)} {}

  void begin_some();
  void run(const std::string& host);
  void answer_all(const std::string& host, const host_addresses& found);

  const std::size_t threads_max;
  const asker ask;

  std::mutex mutex;  ///< guards all below
  std::size_t threads = 0;
  std::deque<std::string> waiting;                      ///< for a thread
  std::map<std::string, std::vector<asked_by>> askers;  ///< of the names that wait or are looked up
};

void tcp_lookups::state::begin_some() {
  std::vector<std::pair<std::string, std::string>> failed;
  {
    const std::lock_guard guard{mutex};
    while (threads < threads_max && !waiting.empty()) {
      auto host = std::move(waiting.front());
      waiting.pop_front();
      try {
        std::thread{[self = shared_from_this(), host] { self->run(host); }}.detach();
        ++threads;
      } catch (const std::system_error& none) {
        failed.emplace_back(std::move(host), none.what());
      }
    }
  }
  for (const auto& [host, why] : failed)
    answer_all(host, {.all = {}, .problem = "no thread to look it up: " + why, .is_name = true});
}

void tcp_lookups::state::run(const std::string& host) {
  answer_all(host, ask(host));
  {
    const std::lock_guard guard{mutex};
    --threads;
  }
  begin_some();
}

void tcp_lookups::state::answer_all(const std::string& host, const host_addresses& found) {
  std::vector<asked_by> all;
  {
    const std::lock_guard guard{mutex};
    if (auto node = askers.extract(host)) all = std::move(node.mapped());
  }
  for (const auto& one : all)
    if (const auto alive = one.wanted.lock()) one.done(found);
}

tcp_lookups::tcp_lookups(std::size_t threads_max, asker ask)
    : state_{std::make_shared<state>(threads_max, std::move(ask))} {}

void tcp_lookups::find(const std::string& host, std::weak_ptr<void> wanted, answer done) {
  {
    const std::lock_guard guard{state_->mutex};
    const auto [known, is_new] = state_->askers.try_emplace(host);
    std::erase_if(known->second, [](const state::asked_by& one) { return one.wanted.expired(); });
    known->second.push_back({std::move(wanted), std::move(done)});
    if (!is_new) return;
    state_->waiting.push_back(host);
  }
  state_->begin_some();
}

tcp_lookups& process_lookups() {
  static auto& of_process = *new tcp_lookups;  // look-ups may still be under way while the process ends
  return of_process;
}

}  // namespace bulwark
