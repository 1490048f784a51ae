// SPDX-License-Identifier: BSD-3-Clause
// The code of docs/types.md, rest.md, topics.md and http-client.md.
#include "bulwark/consensus/topic.hpp"
#include "bulwark/parts.hpp"
#include "bulwark/parts/http_client.hpp"
#include "bulwark/parts/rest.hpp"

namespace sales {
struct new_order {
  using answer = int;
  int pieces = 0;
};
struct price_changed {
  int cents = 0;
};
struct receipt {
  std::string id;
};
struct email {
  std::string address;
};
}  // namespace sales
BULWARK_MESSAGES(sales, 1000, new_order, price_changed, receipt)

using namespace bulwark;
using namespace sales;
using namespace std::chrono_literals;

enum class status { unpaid, paid };
BULWARK_ENUM(status, unpaid, paid)

struct card {
  std::string number;
};
BULWARK_FIELDS(card)

struct invoice {
  status state{};
  std::optional<std::chrono::sys_seconds> paid_at;
  std::variant<std::monostate, card> payment;
};
BULWARK_FIELDS(invoice)

template <>
struct bulwark::json_converter<email> {
  static json_value write(const email& value) { return as_json(value.address); }
  static email read(const json_value& json) {
    const auto address = from_json<std::string>(json);
    if (address.find('@') == std::string::npos) throw json_mismatch{"expected an email address"};
    return {address};
  }
  static json_value schema() { return json_schema<std::string>(); }
};

later<rest::response<int>> create_order(const new_order& order, const rest::request& call) {
  if (order.pieces <= 0) return refuse(400, "expected at least one piece");
  return ask(call.names.router("orders"), 5s, order).then([](int id) {
    return rest::response<int>{id, 201, {{"Location", "/orders/" + std::to_string(id)}}};
  });
}

const auto route = rest::route("POST /orders", create_order);

caf::behavior watch_prices(service_actor* self, const services& names) {
  topic{names, "prices"}.subscribe(self);
  return handlers(
      self, [](const price_changed& change) { log_info("the price is " + std::to_string(change.cents)); },
      [](const messages_missed&) { log_info("the price must be read again"); });
}

later<done> announce(const services& names, int cents) {
  return topic{names, "prices"}.publish(price_changed{cents});
}

later<receipt> charge(const http_client& client, const card& payer, const std::string& order_id) {
  return client.post<receipt>("https://pay.example/charges", payer, order_id).retry({.is_repeatable = true});
}

const auto client = http_client::fake([](const outgoing_request& request) {
  return incoming_response{200, R"({"id": ")" + request.idempotency_key + R"("})"};
});
