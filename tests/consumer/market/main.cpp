// SPDX-License-Identifier: BSD-3-Clause
// The HTTP API and the command line of the market.
#include <iostream>

#include "market.hpp"

namespace market {

using query = std::map<string, string>;

// `handler(key, body)` returns a future. If the route has no body, the handler receives the query instead.
template <class Body = query, class Handler>
http_route route(const string& method, const string& path, const Handler& handler,
                 const std::vector<string>& query_names = {}) {
  using answer = typename std::invoke_result_t<Handler, string, Body>::value_type;
  constexpr bool has_body = !std::is_same_v<Body, query>;
  json_value body_schema;  // GCC 12 miscompiles a conditional expression in the initializer below.
  if (has_body) body_schema = json_schema<Body>();
  const auto serve = [=](const http_call& call) {
    const auto to_json = [](const answer& value) { return as_json(value); };
    if constexpr (has_body) {
      return handler(call.key, from_json<Body>(call.body)).then(to_json);
    } else {
      return handler(call.key, call.query).then(to_json);
    }
  };
  return {method, path, body_schema, json_schema<answer>(), query_names, false, serve};
}

struct deposit {
  string id{};
  int64_t amount = 0;
};
BULWARK_FIELDS(deposit)

void expect(bool condition, const char* field, const char* problem) {
  if (!condition) throw json_mismatch{field, problem};
}

void expect_amount(int64_t amount, const char* field) {
  expect(amount > 0 && amount < 1'000'000'000, field, "expected 1 to 999999999");
}

void expect_name(const string& name, const char* field) {
  const auto is_allowed = [](unsigned char character) { return std::isalnum(character) || character == '-'; };
  expect(!name.empty() && name.size() <= 64 && std::ranges::all_of(name, is_allowed), field,
         "expected 1 to 64 letters, digits and dashes");
}

// The HTTP frontend maps no_such_job to status 404.
template <class T>
later<T> found(bool exists, const T& value) {
  return exists ? later<T>{value} : caf::make_error(job_error::no_such_job, string{"not found"});
}

std::vector<http_route> job_routes(const job_queue& jobs) {
  const auto put_transfer = [=](const string& id, const transfer& request) {
    expect_name(id, "id");
    expect_name(request.from, "from");
    expect_name(request.to, "to");
    expect_amount(request.cents, "cents");
    return jobs.submit("transfer/" + id, request).then([=](bool) {
      return jobs.result<transfer>("transfer/" + id, 8s);
    });
  };
  const auto put_report = [=](const string& id, const query&) {
    return jobs.submit("report/" + id, report{}).then([=](bool) {
      return jobs.result<report>("report/" + id, 8s);
    });
  };
  const auto get_report = [=](const string& id, const query&) {
    return jobs.result<report>("report/" + id, 1s);
  };
  return {route<transfer>("PUT", "/transfers/{key}", put_transfer),
          route("PUT", "/reports/{key}", put_report), route("GET", "/reports/{key}", get_report)};
}

std::vector<http_route> auction_routes(const services& names) {
  const auto auctions = names.keyed("auction");
  const auto list_auctions = [=](const string&, const query&) {
    return ask(names.whereis("directory"), 5s, keys_of{"auctions"})
        .reads_only()
        .then([=](const std::vector<string>& ids) {
          std::vector<later<auction>> reads;
          reads.reserve(ids.size());
          for (const auto& id : ids) {
            reads.push_back(ask(auctions[id], 8s, read_auction{}).reads_only().retry());
          }
          return when_all(reads);
        })
        .then([](std::vector<auction> listed) {
          std::erase_if(listed, [](const auction& entry) { return !entry.version || entry.closed_at.ms; });
          return listed;
        });
  };
  const auto put_auction = [=](const string& id, const open_auction& request) {
    return ask(auctions[id], 8s, request);
  };
  const auto post_bid = [=](const string& id, const bid& offer) { return ask(auctions[id], 8s, offer); };
  // With ?after=VERSION, the request waits for a newer version.
  const auto get_auction = [=](const string& id, query parameters) {
    if (!parameters.contains("after")) {
      return ask(auctions[id], 8s, read_auction{}).then([](const auction& current) {
        return found(current.version, current);
      });
    }
    return ask(names.router("feed"), 9s, watch{id, std::atoll(parameters["after"].c_str())});
  };
  return {route("GET", "/auctions", list_auctions),
          route<open_auction>("PUT", "/auctions/{key}", put_auction),
          route<bid>("POST", "/auctions/{key}/bids", post_bid),
          route("GET", "/auctions/{key}", get_auction, {"after"})};
}

std::vector<http_route> order_routes(const keyed_ref& orders) {
  const auto put_order = [=](const string& id, const checkout& request) {
    expect_name(id, "id");
    expect_name(request.user, "user");
    expect_name(request.item, "item");
    expect_amount(request.pieces, "pieces");
    expect_amount(request.cents, "cents");
    return ask(orders[id], 8s, request);
  };
  const auto get_order = [=](const string& id, const query&) {
    return ask(orders[id], 8s, read_order{}).then([](const order& current) {
      return found(current.state != stage::none, current);
    });
  };
  const auto confirm_order = [=](const string& id, const query&) { return ask(orders[id], 8s, confirm{}); };
  return {route<checkout>("PUT", "/orders/{key}", put_order), route("GET", "/orders/{key}", get_order),
          route("POST", "/orders/{key}/confirmation", confirm_order)};
}

std::vector<http_route> account_routes(const string& path, const keyed_ref& accounts) {
  const auto get_balance = [=](const string& key, const query&) { return ask(accounts[key], 8s, balance{}); };
  const auto post_deposit = [=](const string& key, const deposit& request) {
    expect_name(request.id, "id");
    expect_amount(request.amount, "amount");
    return ask(accounts[key], 8s, post{"deposit/" + request.id, request.amount});
  };
  return {route("GET", path, get_balance), route<deposit>("POST", path + "/deposits", post_deposit)};
}

std::vector<http_route> api(const services& names) {
  std::vector<http_route> routes;
  for (const auto& group :
       {job_routes(job_queue{names}), auction_routes(names), order_routes(names.keyed("order")),
        account_routes("/wallets/{key}", names.keyed("wallet")),
        account_routes("/stock/{key}", names.keyed("stock"))}) {
    routes.insert(routes.end(), group.begin(), group.end());
  }
  return routes;
}

int echo_command(int argc, char** argv) {
  for (int index = 1; index < argc; ++index) std::cout << argv[index] << '\n';
  return 0;
}

}  // namespace market

int main(int argc, char** argv) {
  using namespace market;
  auto components = parts();
  components.push_back(http_front({api}));
  return run_program(argc, argv,
                     {.name = "market",
                      .commands = {{"echo", "prints its arguments", echo_command}},
                      .options = {bind_option("payment-port", payment_port,
                                              "where the payment service listens, on loopback"),
                                  bind_option("confirm-seconds", confirm_seconds,
                                              "how long an order waits to be confirmed")},
                      .parts = components});
}
