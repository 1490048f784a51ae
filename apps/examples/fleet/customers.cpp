// SPDX-License-Identifier: BSD-3-Clause
// Accounts, logins and credit. Customers have passwords, and staff have tokens of an identity provider.
#include "fleet.hpp"

namespace fleet {
namespace {

caf::behavior accounting(keyed_actor<account>* self) {
  return handlers(
      self,
      [self](const open_account& request) {
        self->kept() = {request.email, request.password_hash};
      },
      [self](const change_credit& request) -> later<int64_t> {
        if (self->kept().email.empty()) return refuse(404, "there is no such customer");
        if (self->kept().credit + request.cents < 0) return refuse(409, "there is not enough credit");
        return self->kept().credit += request.cents;
      },
      [self](read_balance) {
        return balance{self->kept().email, self->kept().credit};
      });
}

caf::behavior keeping_session(keyed_actor<session>* self) {
  return handlers(
      self,
      [self](const open_session& request) {
        self->kept().customer = request.customer;
        self->remind("expire", 12h);
      },
      [self](read_session) { return self->kept().customer; }, [self](const reminder&) { self->erase(); });
}

string lower_case(string text) {
  for (auto& letter : text) letter = static_cast<char>(std::tolower(static_cast<unsigned char>(letter)));
  return text;
}

later<string> sign_up(const credentials& given, const rest::request& call) {
  if (given.email.find('@') == string::npos || given.password.size() < 8)
    return refuse(400, "expected an e-mail address, and a password of at least eight characters");
  auto id = "c" + rest::new_token().substr(0, 20);
  return hash_password(call.names, given.password).then([=, names = call.names](const string& hash) {
    return ask(names.keyed("account")[id], 8s, open_account{lower_case(given.email), hash}).then([id] {
      return id;
    });
  });
}

later<string> log_in(const credentials& given, const rest::request& call) {
  const auto query = key_query<account>{}.where(&account::email, lower_case(given.email));
  return find_keys(call.names, "account", query)
      .then([given, names = call.names](const scan_page<account>& page) {
        const auto found = page.entries.empty() ? scan_entry<account>{} : page.entries.front();
        return verify_password(names, given.password, found.state.password_hash)
            .then([=](bool matches) -> later<string> {
              if (!matches) return refuse(401, "the e-mail address or the password is wrong");
              auto token = rest::new_token();
              const auto stored = names.keyed("session")[rest::token_digest(token)];
              return ask(stored, 8s, open_session{found.key}).then([token] { return token; });
            });
      });
}

later<int64_t> move_credit(const transfer& wanted, const rest::request& call) {
  if (wanted.cents <= 0 || wanted.to == call.identity || call.idempotency_key.empty())
    return refuse(400, "expected a positive amount, another customer and an Idempotency-Key");
  const auto from = call.names.keyed("account")[call.identity], to = call.names.keyed("account")[wanted.to];
  return transact(call.names, call.identity + '/' + call.idempotency_key, {from, to},
                  [=](const transaction& both) {
                    return when_all(both.ask(from, change_credit{-wanted.cents}),
                                    both.ask(to, change_credit{wanted.cents}))
                        .then([](int64_t remaining, int64_t) { return remaining; });
                  });
}

}  // namespace

later<string> authenticate(const services& names, const http_request& request) {
  const auto token = request.headers.bearer_token();
  if (token.empty() || token.find('.') != string::npos) return jwt_bearer(names, request);
  return ask(names.keyed("session")[rest::token_digest(token)], 8s, read_session{}).reads_only().retry();
}

void add_customers(backend& app, const settings& config) {
  const identity_provider staff{.issuer = config.partner_url,
                                .audience = "fleet",
                                .keys_url = config.partner_url + "/jwks",
                                .identity_prefix = "staff:",
                                .clock_skew = 2s,
                                .client = config.http};
  app.parts.insert(app.parts.end(),
                   {keyed_service("account", accounting, {.indexes = {unique_index(&account::email)}}),
                    keyed_service("session", keeping_session), transactions(),
                    password_hashing(config.passwords), identity_providers({staff})});
  app.customer_routes.emplace_back(rest::route("POST /customers", sign_up).anonymous().status(201));
  app.customer_routes.emplace_back(rest::route("POST /login", log_in).anonymous());
  app.customer_routes.emplace_back(rest::keyed<read_balance>("GET /account", "account", "{identity}"));
  app.customer_routes.emplace_back(rest::route("POST /transfers", move_credit).deduplicates());
  app.staff_routes.emplace_back(rest::keyed<change_credit>("POST /customers/{key}/credit", "account"));
}

}  // namespace fleet
