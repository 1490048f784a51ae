// SPDX-License-Identifier: BSD-3-Clause
#include "market.hpp"

#include <numeric>

#include "http_client.hpp"

namespace market {

const metric_counter transfers{"market_transfers_total", "Transfers that moved money."};
const metric_histogram step_seconds{"market_step_seconds", "How long a step of a transfer or an order took."};

// Measures a step, and logs it if it is slow or fails.
template <class T>
later<T> traced(const string& label, const later<T>& step) {
  return later<T>{[=](const asking& context, const typename later<T>::taker& callback) {
    step.start(context, [=, start_ms = unix_ms()](caf::expected<T> outcome) {
      const auto elapsed_ms = unix_ms() - start_ms;
      step_seconds.observe(elapsed_ms / 1000.0);
      if (!outcome || elapsed_ms > 500) {
        log_warning("trace " + label + ": " + std::to_string(elapsed_ms) + " ms, " +
                    (outcome ? "ok" : error_sentence(outcome.error())));
      }
      callback(std::move(outcome));
    });
  }};
}

// Wallets and auctions register their keys here, so that they can be listed.
struct directory {
  using commands = consensus::message_list<enlist>;
  using queries = consensus::message_list<keys_of>;

  bool apply(const enlist& request) {
    auto& keys = lists[request.list];
    return request.is_listed ? keys.insert(request.key).second : keys.erase(request.key) > 0;
  }

  std::vector<string> answer(const keys_of& request) const {
    const auto found = lists.find(request.list);
    if (found == lists.end()) return {};
    return std::vector<string>(found->second.begin(), found->second.end());
  }

  std::map<string, std::set<string>> lists{};
};
BULWARK_FIELDS(directory)

later<bool> update_directory(const services& names, const enlist& request) {
  return ask(names.whereis("directory"), 5s, request).retry({.is_repeatable = true});
}

// An account remembers its operations for a day. A busy wallet can receive more requests before a retry than
// ask_once() remembers.
bool post_once(account& state, const post& request) {
  std::erase_if(state.seen, [cutoff_ms = unix_ms() - 86'400'000](const auto& earlier) {
    return earlier.second.at_ms < cutoff_ms;
  });
  const auto [entry, is_new] =
      state.seen.emplace(request.operation, posting{state.amount + request.amount >= 0, unix_ms()});
  if (is_new && entry->second.ok) state.amount += request.amount;
  return entry->second.ok;
}

caf::behavior accounting(keyed_actor<account>* self, const services& names) {
  return handlers(
      self,
      [=](const post& request) -> later<bool> {
        if (!self->kept().seen.empty()) return post_once(self->kept(), request);
        return update_directory(names, {"wallets", self->key()}).then([=](bool) {
          return post_once(self->kept(), request);
        });
      },
      [=](const balance&) { return self->kept().amount; });
}

later<bool> post_to(const keyed_ref& accounts, const string& key, const string& operation, int64_t amount) {
  return traced(operation + " at " + key, ask(accounts[key], 8s, post{operation, amount}));
}

// This job starts again after any failure. Between its two steps, the money is in neither wallet.
later<bool> move_money(const keyed_ref& wallets, const transfer& request, const string& id) {
  return post_to(wallets, request.from, id + "/out", -request.cents).then([=](bool ok) -> later<bool> {
    if (!ok) return false;
    return post_to(wallets, request.to, id + "/in", request.cents).then([](bool) {
      transfers.add();
      return true;
    });
  });
}

// Notifies the feed of each node. The change may not be saved yet, so watchers read the auction again.
void notify_feeds(const services& names, const string& id) {
  for (int node = 1; node <= 32; ++node) {
    const auto feed = "feed/" + std::to_string(node);
    if (names.is_served(feed)) caf::anon_send(*names.whereis(feed), changed{id});
  }
}

// Answers a `watch` once the auction is newer than `after`, or after 4 s.
caf::behavior feeding(service_actor* self, const services& names) {
  const auto waiting = std::make_shared<std::map<string, std::vector<later<done>::taker>>>();
  const auto wake = [=](const string& id) {
    if (auto watchers = waiting->extract(id)) {
      for (const auto& callback : watchers.mapped()) callback(done{});
    }
  };
  return handlers(
      self, [=](const changed& event) { wake(event.id); },
      [=](const watch& request) {
        auto read = ask(names.keyed("auction")[request.id], 5s, read_auction{}).reads_only();
        const auto subscribe = [=](const asking&, later<done>::taker callback) {
          (*waiting)[request.id].push_back(std::move(callback));
        };
        const later<done> notified{subscribe, false};
        wait_for(4s).start(self, [=](const caf::expected<done>&) { wake(request.id); });
        const auto if_newer = [=](const auction& current) -> later<auction> {
          return current.version > request.after ? later<auction>{current} : refusal("no news");
        };
        return when_first(notified.then([=] { return read; }), read.then(if_newer));
      });
}

// Logs the bids of an auction until it closes.
void follow(service_actor* self, const services& names, const watch& request) {
  ask(names.router("feed"), 10s, request)
      .reads_only()
      .retry({.tries = 20})
      .start(self, [=](caf::expected<auction> current) {
        if (!current) return;
        if (current->version > request.after) {
          log_info("ticker " + request.id + ": " + current->leader + " " + std::to_string(current->cents));
        }
        if (!current->closed_at.ms) follow(self, names, {request.id, current->version});
      });
}

// Serves `market ask ticker ID`.
caf::behavior ticking(service_actor* self, const services& names) {
  return handlers(self, [=](const string& id) {
    follow(self, names, {id});
    return "following " + id;
  });
}

caf::behavior auctioning(keyed_actor<auction>* self, const services& names) {
  auto* const state = &self->kept();
  const auto publish = [=] {
    ++state->version;
    notify_feeds(names, state->id);
    return *state;
  };
  return handlers(
      self,
      [=](const open_auction& request) -> later<auction> {
        if (state->version) return *state;
        return update_directory(names, {"auctions", self->key()}).then([=](bool) {
          *state = {
              .id = self->key(), .title = request.title, .closes_at = {unix_ms() + request.seconds * 1000LL}};
          self->remind("close", request.seconds * 1s);
          return publish();
        });
      },
      [=](const bid& offer) -> later<auction> {
        if (offer.user == state->leader && offer.cents == state->cents) return *state;
        if (state->closed_at.ms || unix_ms() >= state->closes_at.ms) {
          return refusal("the auction is not open");
        }
        if (offer.cents <= state->cents) return refusal("bid more than " + std::to_string(state->cents));
        state->leader = offer.user;
        state->cents = offer.cents;
        return publish();
      },
      [=](const read_auction&) { return *state; },
      [=](const reminder&) {
        if (!state->closed_at.ms) {
          state->closed_at = {unix_ms()};
          publish();
        }
        return update_directory(names, {"auctions", state->id, false})
            .then([](bool) {})
            .otherwise([=](const caf::error&) {
              self->remind("close", 1s);  // Release 0.2.0 does not repeat a reminder whose future fails.
              return done{};
            });
      });
}

// Advances the order as far as possible. Nothing is saved until the turn ends, so each step is idempotent.
later<done> drive(keyed_actor<order>* self, const services& names) {
  auto* const current = &self->kept();
  const auto id = "order/" + self->key();
  const auto enter = [=](stage next) {
    current->state = next;
    return drive(self, names);
  };
  const auto fail = [=](const char* reason) {
    current->failed_at = current->state;
    current->problem = reason;
    return enter(stage::undoing);
  };
  const auto stock = [=](const char* step, int sign) {
    return post_to(names.keyed("stock"), current->purchase.item, id + step, sign * current->purchase.pieces);
  };
  const auto wallet = [=](const char* step, int sign) {
    return post_to(names.keyed("wallet"), current->purchase.user, id + step, sign * current->purchase.cents);
  };
  const auto call = [=](const char* path) {
    return job_queue{names}.submit(id + path, outside_call{path, self->key(), current->purchase.cents});
  };
  switch (current->state) {
    case stage::reserving:
      return stock("/reserve", -1).then([=](bool ok) {
        return ok ? enter(stage::charging) : fail("out of stock");
      });
    case stage::charging:
      return wallet("/debit", -1).then([=](bool ok) {
        return ok ? enter(stage::paying) : fail("not covered");
      });
    case stage::paying: return call("/charge").then([=](bool) { self->remind("deadline", 10min); });
    case stage::shipping: return call("/ship").then([=](bool) { return enter(stage::shipped); });
    case stage::undoing: {
      std::vector<later<bool>> steps;
      if (current->failed_at > stage::reserving) steps.push_back(stock("/release", 1));
      if (current->failed_at > stage::charging) {
        steps.push_back(wallet("/refund", 1));
        steps.push_back(call("/void"));
      }
      return when_all(steps).then([=](const std::vector<bool>&) { return enter(stage::cancelled); });
    }
    case stage::shipped:
    case stage::cancelled:
      current->ended_at = {unix_ms()};
      self->forget_reminder("deadline");
      [[fallthrough]];
    default: return done{};
  }
}

caf::behavior ordering(keyed_actor<order>* self, const services& names) {
  auto* const current = &self->kept();
  // The reminder ensures that the new stage is saved before the order acts on it.
  const auto enter = [=](stage next) {
    current->state = next;
    self->remind("drive", 0s);
  };
  const auto undo = [=](const char* reason) {
    current->failed_at = current->state;
    current->problem = reason;
    enter(stage::undoing);
  };
  return handlers(
      self,
      [=](const checkout& request) {
        if (current->state == stage::none) {
          *current = {.purchase = request, .placed_at = {unix_ms()}};
          enter(stage::reserving);
        }
        return *current;
      },
      [=](const paid& payment) {
        if (current->state < stage::paying) {
          throw std::runtime_error{"the order has not saved its last steps yet"};
        }
        if (current->state != stage::paying) return;
        if (!payment.ok) return undo("payment declined");
        current->state = stage::awaiting_confirmation;
        self->remind("deadline", confirm_seconds * 1s);
      },
      [=](const confirm&) -> later<order> {
        if (current->state == stage::awaiting_confirmation) {
          current->confirmed_at = {unix_ms()};
          enter(stage::shipping);
        }
        if (current->state != stage::shipping && current->state != stage::shipped) {
          return refusal("nothing to confirm");
        }
        return *current;
      },
      [=](const read_order&) { return *current; },
      [=](const reminder& due) -> later<done> {
        if (due.name == "drive") {
          return drive(self, names).within(8s).otherwise([=](const caf::error&) {
            self->remind("drive", 1s);
            return done{};
          });
        }
        if (current->state == stage::paying || current->state == stage::awaiting_confirmation) {
          undo("no answer in time");
        }
        return done{};
      });
}

// The call is a job because it blocks and needs retries. The order's ID is the idempotency key.
later<done> call_outside(const services& names, const outside_call& request) {
  const int status = http_post(payment_port, request.path, request.id, std::to_string(request.cents));
  if (status != 200 && status != 402) {
    throw std::runtime_error{"the payment service returned " + std::to_string(status)};
  }
  if (request.path != "/charge") return done{};
  return traced("order/" + request.id + "/paid",
                ask(names.keyed("order")[request.id], 8s, paid{status == 200}));
}

// Reports are due at 02:00 in Berlin, which is 00:00 UTC in summer and 01:00 UTC in winter. When the clocks
// skip that hour, the report runs at 03:00. When they repeat it, the first occurrence counts.
int64_t next_report_ms(int64_t now_ms) {
  using namespace std::chrono;
  for (auto day = floor<days>(sys_time<milliseconds>{milliseconds{now_ms}});; day += days{1}) {
    const auto year = year_month_day{day}.year();
    const bool is_summer =
        day > sys_days{year / March / Sunday[last]} && day <= sys_days{year / October / Sunday[last]};
    if (const milliseconds due = day.time_since_epoch() + (is_summer ? 0h : 1h); due.count() > now_ms)
      return due.count();
  }
}

later<bool> plan_report(const services& names) {
  const auto due = next_report_ms(unix_ms());
  return job_queue{names}.submit("report/" + std::to_string(due), report{},
                                 {.at = std::chrono::system_clock::time_point{due * 1ms}});
}

// Submits the first report. Each report submits the next one.
caf::behavior planning(service_actor* self, const services& names) {
  plan_report(names)
      .retry({.tries = 1000, .is_repeatable = true})
      .start(self, [](const caf::expected<bool>&) {});
  return handlers(self, [](const string&) { return std::to_string(next_report_ms(unix_ms())); });
}

// The wallets are not read atomically, so the sum is exact only while no transfer runs.
later<totals> add_up(const services& names) {
  return plan_report(names)
      .then([=](bool) { return ask(names.whereis("directory"), 5s, keys_of{"wallets"}); })
      .then([=](const std::vector<string>& keys) {
        std::vector<later<int64_t>> reads;
        reads.reserve(keys.size());
        for (const auto& key : keys)
          reads.push_back(ask(names.keyed("wallet")[key], 10s, balance{}).reads_only().retry());
        return when_all(reads);
      })
      .then([](const std::vector<int64_t>& balances) {
        return totals{std::ssize(balances), std::reduce(balances.begin(), balances.end()), {unix_ms()}};
      });
}

caf::behavior stocking(keyed_actor<account>* self) {
  return handlers(
      self, [=](const post& request) { return post_once(self->kept(), request); },
      [=](const balance&) { return self->kept().amount; });
}

std::vector<application_part> parts() {
  const auto kinds = [](const services& names) {
    return std::vector{
        worker_for<transfer>(
            [=](const transfer& request, const job_try& attempt) {
              return move_money(names.keyed("wallet"), request, attempt.id);
            },
            until_done),
        worker_for<outside_call>([=](const outside_call& request) { return call_outside(names, request); },
                                 until_done),
        worker_for<report>([=](const report&) { return add_up(names); }, {.workers = 1})};
  };
  return {shared_state<directory>("directory"),
          keyed_service("wallet", accounting),
          keyed_service("stock", stocking),
          keyed_service("auction", auctioning),
          keyed_service("order", ordering),
          durable_jobs(kinds),
          service("feed", feeding),
          service("ticker", ticking),
          service("planner", planning)};
}

}  // namespace market
