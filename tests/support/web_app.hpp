// SPDX-License-Identifier: BSD-3-Clause
// A small application with REST routes and topics, for simulated and real clusters.
#pragma once

#include "bulwark/actors/byte_string.hpp"
#include "bulwark/consensus/keyed_service.hpp"
#include "bulwark/consensus/topic.hpp"
#include "bulwark/node/application.hpp"
#include "bulwark/node/application_log.hpp"
#include "bulwark/parts/rest.hpp"
#include "bulwark/parts/service.hpp"

namespace web {

enum class colour : std::uint8_t { red, green };
BULWARK_ENUM(colour, red, green)

struct card {
  std::string number{};
};
BULWARK_FIELDS(card)

struct sample {
  std::optional<int> maybe{};
  std::variant<std::monostate, card, std::string> payment{};
  colour shade = colour::red;
  std::chrono::sys_time<std::chrono::milliseconds> time{};
  std::map<int, std::optional<card>> by_number{};
  bulwark::byte_string blob{};
};

struct note {
  std::string publisher{};
  int number = 0;
  std::string text{};
};

struct page {
  int version = 0;
  sample content{};
};
struct edit {
  using answer = page;
  sample content{};
};
struct read_page {
  using answer = page;
};

struct search {
  using answer = search;
  int id = 0;
  std::string user{}, name{}, language{};
  std::optional<colour> shade{};
  std::vector<int> tags{};
};

}  // namespace web

BULWARK_MESSAGES(web, 1000, sample, note, page, edit, read_page, search)

namespace web {

using namespace bulwark;
using namespace std::chrono_literals;

inline caf::behavior keep_page(keyed_actor<page>* self) {
  return handlers(
      self,
      [self](const edit& change) {
        self->kept() = {self->kept().version + 1, change.content};
        self->publish_when_saved("news", note{self->key(), self->kept().version});
        return self->kept();
      },
      [self](read_page) -> later<page> {
        log_info("a page is read");
        if (self->kept().version == 0) return refuse(404, "no such page");
        return self->kept();
      });
}

inline caf::behavior repeat_search(service_actor* self) {
  return handlers(self, [](const search& request) { return request; });
}

inline application web_application(std::vector<http_offer> routes = {}, front_options options = {}) {
  const auto publish = [](const note& message, const rest::request& call) {
    return topic{call.names, call.key}.publish(message);
  };
  const auto create = [](const note& message, const rest::request& call) {
    return rest::response<std::string>{
        call.identity + ' ' + message.publisher, 201, {{"Location", message.text}}};
  };
  routes.insert(routes.end(),
                {rest::keyed<edit>("PUT /pages/{key}", "page"),
                 rest::keyed<read_page>("GET /pages/{key}", "page"), rest::scan<page>("GET /pages", "page"),
                 rest::service<search>("GET /search/{name}/{id}", "search")
                     .identity_in("user")
                     .header_in("language", "Accept-Language"),
                 rest::route("POST /things", create), rest::route("POST /topics/{key}", publish).status(204),
                 rest::events<note>("GET /topics/{key}", "{key}").allow_if([](const rest::request& call) {
                   return call.key != "secret";
                 })});
  options.authenticate = [](const services&, const http_request& request) {
    return request.headers.bearer_token() + request.headers.cookie("user");
  };
  return {.name = "web",
          .parts = {topics(), keyed_service("page", keep_page), service("search", repeat_search),
                    http_front(routes, options)}};
}

}  // namespace web
