// SPDX-License-Identifier: BSD-3-Clause
// This application has the same orders in a service with three indexes, "indexed", and in one without,
// "plain". Its line frontend accepts:
//
//     W SERVICE KEY    changes the values of all three indexes
//     N SERVICE KEY    changes only a field that has no index
//     A SERVICE KEY    appends 100 items to a collection
//     Q TOTAL          returns the size of a page of orders from this total on
#include <sstream>

#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/stable_hash.hpp"
#include "bulwark/parts.hpp"
#include "bulwark/parts/rest_data.hpp"

namespace indexed {
struct order {
  std::string customer{};
  std::uint32_t total = 0;
  std::int64_t version = 0, placed = 0;
  std::string note{};
};
struct change_order {
  using answer = std::int64_t;
  std::string verb{};
};
}  // namespace indexed
BULWARK_MESSAGES(indexed, 1000, order, change_order)

using namespace bulwark;
using namespace indexed;
using namespace std::chrono_literals;

namespace {

constexpr std::uint32_t total_max = 1'000'000;

caf::behavior keep_order(keyed_actor<order>* self) {
  return handlers(self, [self](const change_order& request) {
    auto& kept = self->kept();
    random_stream random{stable_hash_of(self->key()) + static_cast<std::uint64_t>(++kept.version)};
    kept.note.assign(100, static_cast<char>('a' + random() % 26));
    if (request.verb == "W") {
      kept.customer = "customer-" + std::to_string(random() % 10'000);
      kept.total = static_cast<std::uint32_t>(random() % total_max);
      kept.placed = static_cast<std::int64_t>(random() >> 1);
    }
    for (int item = 0; request.verb == "A" && item < 100; ++item)
      self->items<std::uint64_t>("history").append(random());
    return kept.version;
  });
}

later<std::string> handle_line(const services& names, const std::string& line) {
  std::istringstream words{line};
  std::string verb, service, key;
  if (std::uint32_t total = 0; words >> verb && verb == "Q" && words >> total)
    return find_keys(names, "indexed", key_query<order>{}.at_least(&order::total, total))
        .then([](const scan_page<order>& page) { return std::to_string(page.entries.size()); });
  words >> service >> key;
  return ask_key(names.keyed(service), key, 10s, change_order{verb}).then([](std::int64_t version) {
    return std::to_string(version);
  });
}

}  // namespace

int main(int argc, char** argv) {
  const keyed_options options{
      .indexes = {index_by(&order::customer), index_by(&order::total), index_by(&order::placed)}};
  return run_program(
      argc, argv,
      {.name = "bulwark-indexed",
       .parts = {keyed_service("indexed", keep_order, options), keyed_service("plain", keep_order),
                 line_front(handle_line), http_front({rest::file("PUT /{key}/{name}", "plain")})}});
}
