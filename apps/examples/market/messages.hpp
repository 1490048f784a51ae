// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "bulwark/actors/declared_messages.hpp"

// clang-format off
namespace market {
using std::string, std::uint32_t, std::uint64_t;
using timestamp = std::chrono::sys_time<std::chrono::milliseconds>;

// A session is stored under the digest of its token.
struct session { string user{}; };
struct read_session { using answer = string; };

// A wallet is an account of cents, and the stock of an item is an account of pieces.
struct account { uint64_t amount = 0; };
struct deposit { using answer = account; uint32_t amount = 0; };
struct withdraw { using answer = account; uint32_t amount = 0; };
struct read_account { using answer = account; };
struct transfer { string id{}, to{}; uint32_t cents = 0; };

enum class stage : std::uint8_t { absent, open, closed };
BULWARK_ENUM(stage, absent, open, closed)
struct auction {
  string title{};
  stage state = stage::absent;
  timestamp closes_at{};
  std::optional<string> leader{};
  uint32_t cents = 0, bids = 0;
};
struct open_auction { using answer = auction; string title{}; uint32_t seconds = 3600; };
struct bid { using answer = auction; string user{}; uint32_t cents = 0; };
struct read_auction { using answer = auction; };

struct order { using answer = timestamp; string user{}, item{}; uint32_t pieces = 1, cents = 0; };
struct confirmed {};
struct report { using answer = account; };
}  // namespace market
// clang-format on

BULWARK_MESSAGES(market, 1000, session, read_session, account, deposit, withdraw, read_account, transfer,
                 auction, open_auction, bid, read_auction, order, confirmed, report)
