// SPDX-License-Identifier: BSD-3-Clause
// A market with wallets, live auctions, a checkout and a nightly report. The script `up` starts it.
#include "bulwark/actors/unix_time.hpp"
#include "bulwark/consensus/topic.hpp"
#include "bulwark/parts.hpp"
#include "bulwark/parts/durable_workflows.hpp"
#include "bulwark/parts/http_client.hpp"
#include "bulwark/parts/rest.hpp"
#include "bulwark/parts/schedules.hpp"
#include "messages.hpp"

using namespace bulwark;
using namespace market;
using namespace std::chrono_literals;

string web_dir, payment_url;

timestamp now() { return timestamp{unix_ms() * 1ms}; }

// -- Logging in. This example asks for no password, so anybody can be any user.

caf::behavior keep_session(keyed_actor<session>* self) {
  const auto start = [self](const session& started) {
    self->kept() = started;
    self->remind("expire", 24h);
  };
  return handlers(
      self, start, [self](read_session) { return self->kept().user; },
      [self](const reminder&) { self->erase(); });
}

later<string> log_in(const session& wanted, const rest::request& call) {
  if (wanted.user.empty() || wanted.user.size() > 64 || wanted.user.find('/') != string::npos)
    return refuse(400, "expected a user of 1 to 64 bytes without a slash");
  auto token = rest::new_token();
  return ask(call.names.keyed("session")[rest::token_digest(token)], 10s, wanted).then([token] {
    return token;
  });
}

later<string> authenticate(const services& names, const http_request& request) {
  const auto token = request.headers.bearer_token();
  if (token.empty()) return "";
  return ask(names.keyed("session")[rest::token_digest(token)], 10s, read_session{}).reads_only().retry();
}

// -- Wallets and stock

caf::behavior keep_account(keyed_actor<account>* self) {
  const auto add = [self](deposit request) { return account{self->kept().amount += request.amount}; };
  const auto take = [self](withdraw request) -> later<account> {
    if (request.amount > self->kept().amount) return refuse(409, "there is not enough left");
    return account{self->kept().amount -= request.amount};
  };
  return handlers(self, add, take, [self](read_account) { return self->kept(); });
}

later<account> move_money(const transfer& request, const rest::request& call) {
  const auto from = call.names.keyed("wallet")[call.identity], to = call.names.keyed("wallet")[request.to];
  return transact(call.names, call.expand("{identity}/{id}"), {from, to}, [=](const transaction& current) {
    auto debit = current.ask(from, withdraw{request.cents});
    return current.ask(to, deposit{request.cents}).then([debit](account) { return debit; });
  });
}

/// Sums the balances of the first 1000 wallets as of one moment.
later<account> sum_wallets(const services& names, report) {
  return scan_keys<account>(names, "wallet", {.limit = 1000}).then([names](const scan_page<account>& page) {
    std::vector<caf::actor> wallets;
    wallets.reserve(page.entries.size());
    for (const auto& entry : page.entries) wallets.push_back(names.keyed("wallet")[entry.key]);
    return transact_read_only(names, wallets, [wallets](const transaction& current) {
      std::vector<later<account>> balances;
      balances.reserve(wallets.size());
      for (const auto& wallet : wallets) balances.push_back(current.ask(wallet, read_account{}));
      return when_all(balances).then([](const std::vector<account>& accounts) {
        account total;
        for (const auto& balance : accounts) total.amount += balance.amount;
        return total;
      });
    });
  });
}

// -- Auctions

caf::behavior run_auction(keyed_actor<auction>* self) {
  auto* const lot = &self->kept();
  const auto announce = [self] { self->publish_when_saved("auction/" + self->key(), self->kept()); };
  return handlers(
      self,
      [=](const open_auction& request) -> later<auction> {
        if (lot->state != stage::absent) return refuse(409, "this auction exists");
        if (self->key().find('/') != string::npos) return refuse(400, "expected a name without a slash");
        if (self->key().size() + request.title.size() > 200) return refuse(400, "the title is too long");
        *lot = {request.title, stage::open, now() + request.seconds * 1s};
        self->remind("close", request.seconds * 1s);
        return *lot;
      },
      [=](const bid& offer) -> later<auction> {
        if (lot->state != stage::open || now() >= lot->closes_at) return refuse(409, "bidding is not open");
        if (offer.cents <= lot->cents) return refuse(409, "bid more than " + std::to_string(lot->cents));
        lot->leader = offer.user;
        lot->cents = offer.cents;
        ++lot->bids;
        announce();
        return *lot;
      },
      [=](read_auction) -> later<auction> {
        if (lot->state == stage::absent) return refuse(404, "there is no such auction");
        return *lot;
      },
      [=](const reminder&) {
        lot->state = stage::closed;
        announce();
      });
}

// -- Checkout

timestamp checkout(workflow& flow, const order& placed) {
  const auto take = [&](const caf::actor& source, uint32_t amount) {
    flow.call(source, withdraw{amount});
    flow.on_failure([&] { flow.call(source, deposit{amount}); });
  };
  const auto call_provider = [&](const string& action) {
    flow.step(action, [&]() -> later<done> {
      if (payment_url.empty()) return done{};
      return http_client{}.post(payment_url + '/' + action, placed, flow.idempotency_key());
    });
  };
  take(flow.keyed("stock")[placed.item], placed.pieces);
  take(flow.keyed("wallet")[placed.user], placed.cents);
  flow.on_failure([&] { call_provider("void"); });  // A charge that timed out may have been made.
  call_provider("charge");
  if (!flow.wait_for<confirmed>(24h)) throw workflow_failed{"the order was not confirmed"};
  call_provider("ship");
  return flow.step("note the time", now);
}

int main(int argc, char** argv) {
  const std::vector<http_offer> routes{
      rest::route("POST /login", log_in).anonymous(),
      rest::keyed<read_account>("GET /wallet", "wallet", "{identity}"),
      rest::keyed<deposit>("POST /wallet/deposits", "wallet", "{identity}"),
      rest::route("PUT /transfers/{id}", move_money).deduplicates(),
      rest::keyed<deposit>("POST /stock/{key}/deposits", "stock"),
      rest::scan<auction>("GET /auctions", "auction"),
      rest::keyed<open_auction>("PUT /auctions/{key}", "auction").status(201),
      rest::keyed<read_auction>("GET /auctions/{key}", "auction"),
      rest::keyed<bid>("POST /auctions/{key}/bids", "auction").identity_in("user"),
      rest::events<auction>("GET /auctions/{key}/events", "auction/{key}"),
      rest::start_workflow<order>("PUT /orders/{key}", "{identity}/{key}").identity_in("user"),
      rest::workflow_status<order>("GET /orders/{key}", "{identity}/{key}"),
      rest::signal_workflow<order, confirmed>("POST /orders/{key}/confirmation", "{identity}/{key}"),
      offer_job<report>().for_caller(),
      rest::files("/", std::ref(web_dir))};
  const auto workers = [](const services& names) {
    return std::vector{worker_for<report>(std::bind_front(sum_wallets, names))};
  };
  const application app{
      .name = "market",
      .options = {bind_option("web-dir", web_dir, "directory with the web page"),
                  bind_option("payment-url", payment_url, "URL of the payment provider, if there is one")},
      .parts = {keyed_service("session", keep_session), keyed_service("wallet", keep_account),
                keyed_service("stock", keep_account), keyed_service("auction", run_auction), topics(),
                transactions(), durable_workflows({workflow_for<order, confirmed>(checkout)}),
                durable_jobs(workers),
                schedules({{"report", "0 2 * * *", "Europe/Berlin", scheduled_job(report{})}}),
                http_front(routes, {.authenticate = authenticate})}};
  return run_program(argc, argv, app);
}
