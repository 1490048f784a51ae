// SPDX-License-Identifier: BSD-3-Clause
// Event-sourced accounts with queries, a unique e-mail address, receipts and a change feed. See README.md.
#include <variant>

#include "bulwark/parts.hpp"
#include "bulwark/parts/rest_data.hpp"

using namespace std::chrono_literals;

namespace ledger {
enum class account_status : std::uint8_t { unused, open, frozen };
BULWARK_ENUM(account_status, unused, open, frozen)

struct account {
  std::string owner{}, email{};
  account_status status = account_status::unused;
  std::int64_t cents = 0;
  std::vector<std::string> tags{};
};

// Each of these three is a request, and becomes an event if it is accepted.
struct describe {
  using answer = account;
  std::string owner{}, email{};
  std::vector<std::string> tags{};
};
struct book {
  using answer = account;
  std::int32_t cents = 0;
  std::string note{};
};
struct freeze {
  using answer = account;
};
using event = std::variant<describe, book, freeze>;

struct read_account {
  using answer = account;
  std::optional<std::int64_t> at{};  ///< This asks for the state after the event at that position.
};
struct erase_account {};
}  // namespace ledger
BULWARK_MESSAGES(ledger, 1000, account, describe, book, freeze, read_account, erase_account)

using namespace bulwark;
using namespace ledger;

void apply(account& state, const event& happened) {
  if (const auto* const described = std::get_if<describe>(&happened)) {
    state.owner = described->owner;
    state.email = described->email;
    state.tags = described->tags;
    state.status = account_status::open;
  }
  if (const auto* const booked = std::get_if<book>(&happened)) state.cents += booked->cents;
  if (std::holds_alternative<freeze>(happened)) state.status = account_status::frozen;
}

/// The event and the state that follows from it are saved together.
account record(keyed_actor<account>* self, const event& happened) {
  self->items<event>("history").append(happened);
  apply(self->kept(), happened);
  return self->kept();
}

later<account> replay(const key_items<event>& history, const item_range& range, const account& earlier = {}) {
  return history.read(range).then([=](const item_page<event>& page) -> later<account> {
    auto state = earlier;
    for (const auto& item : page.items) apply(state, item.value);
    if (!page.next) return state;
    return replay(history, {.from = page.next, .to = range.to, .limit = range.limit}, state);
  });
}

caf::behavior accounting(keyed_actor<account>* self) {
  const auto if_open = [self](const event& happened) -> later<account> {
    if (self->kept().status != account_status::open) return refuse(409, "the account is not open");
    return record(self, happened);
  };
  return handlers(
      self, [self](const describe& request) { return record(self, request); },
      [if_open](const book& request) { return if_open(request); },
      [if_open](freeze request) { return if_open(request); },
      [self](const read_account& request) -> later<account> {
        if (self->kept().status == account_status::unused) return refuse(404, "there is no such account");
        if (!request.at) return self->kept();
        return replay(self->items<event>("history"), {.to = request.at, .limit = 1000});
      },
      [self](erase_account) { self->erase(); });
}

/// To keep the example short, the bearer token is the name of the user.
later<std::string> authenticate(const services&, const http_request& request) {
  return std::string{request.headers.bearer_token()};
}

bool is_auditor(const rest::request& call) { return call.identity == "auditor"; }

int main(int argc, char** argv) {
  const keyed_options options{
      .indexes = {unique_index(&account::email), index_by(&account::owner, &account::cents),
                  index_by(&account::tags, &account::status)},
      .change_retention = 24h};
  const std::string own = "{identity}/{key}";
  const std::vector<http_offer> routes{
      rest::keyed<describe>("PUT /accounts/{key}", "account", own).identity_in("owner"),
      rest::keyed<read_account>("GET /accounts/{key}", "account", own),
      rest::keyed<erase_account>("DELETE /accounts/{key}", "account", own),
      rest::keyed<book>("POST /accounts/{key}/bookings", "account", own),
      rest::keyed<freeze>("POST /accounts/{key}/freeze", "account", own),
      rest::query<account>("GET /accounts", "account", &account::owner, &account::cents).identity_in("owner"),
      rest::items<event>("GET /accounts/{key}/history", "account", "history", own),
      rest::file("POST /accounts/{key}/receipts", "account", own),
      rest::file("GET /accounts/{key}/receipts", "account", own),
      rest::file("PUT /accounts/{key}/receipts/{name}", "account", own),
      rest::file("GET /accounts/{key}/receipts/{name}", "account", own),
      rest::file("DELETE /accounts/{key}/receipts/{name}", "account", own),
      rest::count<account>("GET /audit/count", "account", &account::tags, &account::status)
          .allow_if(is_auditor),
      rest::scan<account>("GET /audit/accounts", "account").allow_if(is_auditor),
      rest::changes<account>("GET /audit/changes", "account").allow_if(is_auditor)};
  return run_program(argc, argv,
                     {.name = "ledger",
                      .parts = {keyed_service("account", accounting, options),
                                http_front(routes, {.authenticate = authenticate})}});
}
