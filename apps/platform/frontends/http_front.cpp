// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/parts/http_front.hpp"

#include <utility>

#include "bulwark/cluster/program_name.hpp"
#include "bulwark/consensus/status_notes.hpp"
#include "routing/offer_scopes.hpp"
#include "routing_connection.hpp"
#include "streams/streamed_body.hpp"
#include "url_text.hpp"

namespace bulwark {

namespace {

std::vector<http_route> routes_of(const std::vector<http_offer>& offers, const services& names,
                                  const front_options& options) {
  std::vector<http_route> routes;
  for (const auto& offer : offers) {
    for (auto& route : options.json.apply([&] { return offer(names); })) {
      const bool is_lenient = options.ignores_unknown_fields || options.json.ignores_unknown_fields;
      route.style.quotes_64_bit_integers |= options.json.quotes_64_bit_integers;
      route.style.reads_irregular_values |= options.json.reads_irregular_values;
      routes.push_back(is_lenient ? ignoring_unknown_fields(route) : route);
    }
  }
  return routes;
}

std::shared_ptr<const fronts::http_site> make_site(std::vector<http_route> routes, const services& names,
                                                   const front_options& options) {
  http_routes::authenticator authenticate;
  if (options.authenticate) {
    authenticate = std::bind_front(options.authenticate, names);
    consensus::set_status("unscoped-offers", fronts::describe_unscoped_offers(routes));
    fronts::share_ownership_rules(routes);
  }
  const bool has_rest_routes =
      std::ranges::any_of(routes, [](const http_route& route) { return route.respond != nullptr; });
  const bool has_route_limits =
      std::ranges::any_of(routes, [](const http_route& route) { return route.body_bytes_max != 0; });
  const http_routes table{
      std::move(routes),   cluster::program_name(),     names.own_state(given_answers_state().name),
      options.idempotency, !options.token_file.empty(), authenticate};
  if (const auto pairs = table.describe_ambiguities(); !pairs.empty())
    consensus::set_status("ambiguous-routes", "some routes are ambiguous, so their order decides: " + pairs +
                                                  "; change one path of each pair");
  return std::make_shared<const fronts::http_site>(
      fronts::http_site{table,
                        {options, has_rest_routes || options.authenticate},
                        options.request_bytes_max,
                        has_route_limits});
}

}  // namespace

application_part http_front(std::vector<http_offer> offers, front_options options) {
  const auto shared_options = std::make_shared<front_options>(std::move(options));
  const auto make_protocol = [offers = std::move(offers), shared_options](const services& names) {
    const auto site = make_site(routes_of(offers, names, *shared_options), names, *shared_options);
    const auto answer_simulated = [site, shared_options](const http_request& request) -> later<http_answer> {
      const auto [limit, is_streamed] = site->rules_for_body(request.method, request.target);
      if (site->has_route_limits && request.body.size() > limit) return fronts::body_too_large(limit);
      auto sent = request;
      if (is_streamed) sent.body.clear();
      return fronts::guarded_answer<http_answer>([&] { return site->routes.answer(sent); }, *shared_options)
          .reads_only()
          .then([body = request.body](http_answer answer) {
            return fronts::complete_in_memory(std::move(answer), body);
          });
    };
    return fronts::protocol{std::bind_front(fronts::make_routing_connection, site), answer_simulated};
  };
  auto part = fronts::front_part("http", shared_options, make_protocol);
  part.options.push_back(bind_option("http-allowed-hosts", shared_options->allowed_hosts,
                                     "comma-separated DNS names that clients may use if there is no token"));
  const auto set_origins = [shared_options](std::string_view list) {
    shared_options->origins.clear();
    while (!list.empty())
      shared_options->origins.emplace_back(fronts::trim_blanks(fronts::take_until(list, ',')));
    static_cast<void>(fronts::cors_policy{*shared_options, false});  // This throws for an invalid origin.
  };
  part.options.push_back({.name = "http-origins",
                          .help = "comma-separated origins whose pages may call the frontend, or *",
                          .set = set_origins});
  part.states = {given_answers_state()};
  return part;
}

}  // namespace bulwark
