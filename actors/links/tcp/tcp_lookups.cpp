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
  struct lookup_request {
    std::weak_ptr<void> requester;
    callback on_resolved;
  };

  state(std::size_t thread_limit, resolver function)
      : threads_max{thread_limit}, resolve{std::move(function)} {}

  void start_queued();
  void run(const std::string& host);
  void complete(const std::string& host, const host_addresses& addresses);

  const std::size_t threads_max;
  const resolver resolve;

  std::mutex mutex;  ///< Guards all members below.
  std::size_t threads = 0;
  std::deque<std::string> waiting;  ///< These names wait for a thread.
  /// Has an entry for each name that is queued or being resolved.
  std::map<std::string, std::vector<lookup_request>> requests;
};

void tcp_lookups::state::start_queued() {
  std::vector<std::pair<std::string, std::string>> failed;
  {
    const std::lock_guard guard{mutex};
    while (threads < threads_max && !waiting.empty()) {
      auto host = std::move(waiting.front());
      waiting.pop_front();
      try {
        std::thread{[self = shared_from_this(), host] { self->run(host); }}.detach();
        ++threads;
      } catch (const std::system_error& error) {
        failed.emplace_back(std::move(host), error.what());
      }
    }
  }
  for (const auto& [host, reason] : failed)
    complete(host,
             {.all = {}, .problem = "cannot start a thread to resolve the name: " + reason, .is_name = true});
}

void tcp_lookups::state::run(const std::string& host) {
  complete(host, resolve(host));
  {
    const std::lock_guard guard{mutex};
    --threads;
  }
  start_queued();
}

void tcp_lookups::state::complete(const std::string& host, const host_addresses& addresses) {
  std::vector<lookup_request> recipients;
  {
    const std::lock_guard guard{mutex};
    if (auto node = requests.extract(host)) recipients = std::move(node.mapped());
  }
  for (const auto& request : recipients)
    if (const auto alive = request.requester.lock()) request.on_resolved(addresses);
}

tcp_lookups::tcp_lookups(std::size_t threads_max, resolver resolve)
    : state_{std::make_shared<state>(threads_max, std::move(resolve))} {}

void tcp_lookups::find(const std::string& host, std::weak_ptr<void> requester, callback on_resolved) {
  {
    const std::lock_guard guard{state_->mutex};
    const auto [entry, is_new] = state_->requests.try_emplace(host);
    std::erase_if(entry->second,
                  [](const state::lookup_request& request) { return request.requester.expired(); });
    entry->second.push_back({std::move(requester), std::move(on_resolved)});
    if (!is_new) return;
    state_->waiting.push_back(host);
  }
  state_->start_queued();
}

tcp_lookups& process_lookups() {
  // The object is never destroyed, because lookups may still run while the process exits.
  static auto& lookups = *new tcp_lookups;
  return lookups;
}

}  // namespace bulwark
