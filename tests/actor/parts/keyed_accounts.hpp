// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/handlers.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/stable_ref.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "bulwark/consensus/replicated_keys.hpp"
#include "virtual_nodes.hpp"

namespace accounts {

struct account {
  int balance = 0;
};
BULWARK_FIELDS(account)

struct deposit {
  using answer = int;
  int amount = 1;
  bool then_fails = false;
};
struct statement {
  using answer = std::string;
  std::uint32_t bytes = 0;
};
/// Waits a moment, and then asks the next key on the route.
struct pass_on {
  using answer = int;
  std::string route{};  ///< Each letter is a key.
};
struct schedule {
  std::string reminder{};
};
struct close_account {};
/// Asks another key, stops waiting for it after 10 ms, and stays busy for two seconds.
struct knock {
  using answer = int;
  std::string key{};
};

}  // namespace accounts

BULWARK_MESSAGES(accounts, 1450, deposit, statement, pass_on, schedule, close_account, knock)

namespace bulwark::test::banking {

using namespace std::chrono_literals;
using accounts::deposit;
using testing::HasSubstr;

struct bank {
  std::map<std::uint32_t, caf::actor> hosts;
  std::vector<instant> crashes;
  bool is_fixed = false;
};

inline caf::behavior keep_account(keyed_actor<accounts::account>* self, bank* shared, std::uint32_t node) {
  return handlers(
      self,
      [=](const deposit& request) -> later<int> {
        self->kept().balance += request.amount;
        if (request.then_fails)
          return caf::make_error(caf::sec::unknown_type, std::to_string(self->kept().balance));
        return self->kept().balance;
      },
      [=](const accounts::statement& request) {
        return std::to_string(++self->kept().balance) + std::string(request.bytes, ' ');
      },
      [=](const accounts::pass_on& request) {
        return wait_for(200ms).then([=]() -> later<int> {
          if (request.route.empty()) return 0;
          return ask(keyed_ref{shared->hosts.at(node)}[request.route.substr(0, 1)], 30s,
                     accounts::pass_on{request.route.substr(1)});
        });
      },
      [=](const accounts::knock& request) {
        return ask(keyed_ref{shared->hosts.at(node)}[request.key], 10ms, deposit{0})
            .otherwise([](const caf::error&) { return wait_for(2s).then([] { return 0; }); });
      },
      [=](const accounts::schedule& request) { self->remind(request.reminder, 2s); },
      [=](accounts::close_account) {
        self->remind("set before the erase", 1s);
        self->erase();
      },
      [=](const reminder& due) {
        if (due.name == "fatal" && !shared->is_fixed) {
          shared->crashes.push_back(self->clock().now());
          kill_now(shared->hosts.at(node));
        }
        return wait_for(due.name == "quick" ? 0s : 1s).then([=] { ++self->kept().balance; });
      });
}

class keyed_accounts_test : public virtual_nodes<consensus::keys::replicated_table> {
 protected:
  keyed_accounts_test() {
    for (const auto& warning : process_warnings().all()) process_warnings().clear(warning.about);
  }
  ~keyed_accounts_test() override { stop_all(); }

  void start_nodes(std::uint32_t count) {
    for (std::uint32_t node = 1; node <= count; ++node) {
      auto host = consensus::key_host_child(ties(node),
                                            keyed_kind_of("account", options, keep_account, &shared, node),
                                            [this](std::uint32_t other) { return shared.hosts.at(other); });
      host.ref = shared.hosts[node] = make_stable_ref(world.system());
      start(node,
            supervisor_child(
                {.name = "keyed", .flags = {.intensity = supervisor_flags::unlimited}, .children = {host}}));
    }
    world.advance(2s);
  }
  caf::actor key(const std::string& name, std::uint32_t node = 1) {
    return keyed_ref{shared.hosts.at(node)}[name];
  }
  template <class Message = deposit>
  auto once(const std::string& request, const Message& message = {}) {
    return await(ask_once(key("k"), 30s, request, message));
  }
  int balance(const std::string& name = "k") { return await(ask(key(name), 30s, deposit{0})).value.value(); }
  static std::string status() {
    std::string text;
    for (const auto& warning : process_warnings().all()) text += warning.text + '\n';
    return text;
  }

  keyed_options options{.idle = 1s};
  bank shared;
};

}  // namespace bulwark::test::banking
