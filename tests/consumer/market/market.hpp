// SPDX-License-Identifier: BSD-3-Clause
// A market with wallets, auctions, orders and a nightly report, written for release 0.2.0.
// It tests that programs for that release still compile and run, so do not update its use of bulwark's API.
#pragma once

#include <bulwark/actors/unix_time.hpp>
#include <bulwark/parts.hpp>
#include <ctime>
#include <map>
#include <set>

namespace market {
using namespace bulwark;
using namespace std::chrono_literals;
using std::int64_t, std::string;

/// Milliseconds since 1970. Zero means that the time is not set.
struct moment {
  int64_t ms = 0;
};
BULWARK_FIELDS(moment)

/// Changes a balance once per operation. The answer is false if the balance would become negative.
struct post {
  using answer = bool;
  string operation{};
  int64_t amount = 0;
};
struct balance {
  using answer = int64_t;
};
struct transfer {
  using answer = bool;
  string from{}, to{};
  int64_t cents = 0;
};
struct posting {
  bool ok = false;
  int64_t at_ms = 0;
};
BULWARK_FIELDS(posting)
struct account {
  int64_t amount = 0;
  std::map<string, posting> seen{};
};
BULWARK_FIELDS(account)

/// Adds a key to a list of the directory, or removes it.
struct enlist {
  using answer = bool;
  string list{}, key{};
  bool is_listed = true;
};
struct keys_of {
  using answer = std::vector<string>;
  string list{};
};

struct auction {
  string id{}, title{};
  moment closes_at{}, closed_at{};
  string leader{};
  int64_t cents = 0, version = 0;
};
struct open_auction {
  using answer = auction;
  string title{};
  int seconds = 3600;
};
struct bid {
  using answer = auction;
  string user{};
  int64_t cents = 0;
};
struct read_auction {
  using answer = auction;
};

struct changed {
  string id{};
};
struct watch {
  using answer = auction;
  string id{};
  int64_t after = 0;
};

enum class stage : std::uint8_t {
  none,
  reserving,
  charging,
  paying,
  awaiting_confirmation,
  shipping,
  shipped,
  undoing,
  cancelled
};
struct order;
struct checkout {
  using answer = order;
  string user{}, item{};
  int64_t pieces = 1, cents = 0;
  string note{};
};
struct order {
  checkout purchase{};
  stage state{}, failed_at{};
  string problem{};
  moment placed_at{}, ended_at{}, confirmed_at{};
};
struct confirm {
  using answer = order;
};
struct read_order {
  using answer = order;
};
struct paid {
  bool ok = false;
};
struct outside_call {
  string path{}, id{};
  int64_t cents = 0;
};

struct totals {
  int64_t wallets = 0, cents = 0;
  moment at{};
};
struct report {
  using answer = totals;
};

}  // namespace market

BULWARK_MESSAGES(market, 1000, post, balance, transfer, enlist, keys_of, std::vector<std::string>, auction,
                 open_auction, bid, read_auction, changed, watch, checkout, order, confirm, read_order, paid,
                 outside_call, totals, report)

// In JSON, a stage is a name, a moment is an ISO 8601 string, and an unset value is null. The specializations
// are in this header because worker_for() instantiates the templates too.
namespace bulwark {

template <>
inline json_value as_json(const market::stage& value) {
  static const std::string names[]{"none",     "reserving", "charging", "paying",   "awaiting_confirmation",
                                   "shipping", "shipped",   "undoing",  "cancelled"};
  return value == market::stage::none ? json_value{} : json_value{names[static_cast<int>(value)]};
}

template <>
inline json_value as_json(const market::moment& value) {
  const std::time_t seconds = value.ms / 1000;
  std::tm calendar{};
  char text[32];
  std::strftime(text, sizeof text, "%FT%TZ", gmtime_r(&seconds, &calendar));
  return value.ms ? json_value{std::string{text}} : json_value{};
}

inline json_value text_or_null() {
  return {json_value::object{{"type", as_json(std::vector<std::string>{"string", "null"})}}};
}

template <>
inline json_value json_schema<market::stage>(int) {
  return text_or_null();
}

template <>
inline json_value json_schema<market::moment>(int) {
  return text_or_null();
}

}  // namespace bulwark

namespace market {

inline int confirm_seconds = 24 * 3600;
inline int payment_port = 0;
inline const job_options until_done{
    .workers = 16, .tries = 1'000'000, .delays = {.initial = 200ms, .max = 5s}, .time_limit = 30s};

inline caf::error refusal(const string& reason) {
  return caf::make_error(caf::sec::invalid_argument, reason);
}

caf::behavior accounting(keyed_actor<account>* self, const services& names);
later<bool> move_money(const keyed_ref& wallets, const transfer& request, const string& id);
int64_t next_report_ms(int64_t now_ms);
std::vector<application_part> parts();

}  // namespace market
