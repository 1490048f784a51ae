// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/handlers.hpp"

namespace fleet {
using std::int64_t, std::string;
using unix_time = std::chrono::sys_time<std::chrono::milliseconds>;

// clang-format off
struct account { string email{}, password_hash{}; int64_t credit = 0; };
struct open_account { string email{}, password_hash{}; };
struct change_credit { using answer = int64_t; std::int32_t cents = 0; };
struct balance { string email{}; int64_t credit = 0; };
struct read_balance { using answer = balance; };
struct credentials { string email{}, password{}; };
struct transfer { string to{}; std::int32_t cents = 0; };

struct session { string customer{}; };
struct open_session { string customer{}; };
struct read_session { using answer = string; };

struct reading { double lat = 0, lon = 0; int battery = 0; };
struct vehicle { reading last{}; string order{}; };
struct reserve_vehicle { using answer = bool; string order{}; };
struct release_vehicle { string order{}; };

enum class order_status : std::uint8_t { none, created, assigned, paid, picked_up, delivered, failed };
BULWARK_ENUM(order_status, none, created, assigned, paid, picked_up, delivered, failed)
struct order_event { order_status status{}; string by{}; unix_time at{}; };
struct order {
  string id{}, customer{}, address{};
  int64_t cents = 0;
  unix_time created{};
  order_status status{};
  std::vector<order_event> history{};
};
struct create_order { using answer = order; string customer{}, address{}; std::int32_t cents = 0; };
struct read_order { using answer = order; string customer{}; };
struct order_search { std::optional<order_status> status{}; string day{}, after{}; std::uint32_t limit = 20; };
struct order_page { std::vector<order> orders{}; string next{}; };

struct dispatch { string order{}; int64_t cents = 0; int pickup_seconds = 0; };
struct picked_up { string driver{}; };
struct delivered { string driver{}; };
struct plan_route { using answer = int; int stops = 0; };
struct traffic { int minutes = 0; };

struct invoice { int orders = 0; int64_t cents = 0; };
struct invoice_run { unix_time until{}; std::vector<string> customers{}; string next{}; };
// clang-format on
}  // namespace fleet

BULWARK_MESSAGES(fleet, 1000, account, open_account, change_credit, balance, read_balance, credentials,
                 transfer, session, open_session, read_session, reading, vehicle, reserve_vehicle,
                 release_vehicle, order_event, order, create_order, read_order, order_search, order_page,
                 dispatch, picked_up, delivered, plan_route, traffic, invoice, invoice_run)
