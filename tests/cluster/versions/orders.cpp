// SPDX-License-Identifier: BSD-3-Clause
// A small application for upgrade tests. ORDERS_VERSION is 1 or 2. Version 2 adds a command, and adds a field
// to a command, to the elements of the state, to the state itself and to a reply.
//
//     orders_v1 up --nodes 3
//     orders_v1 ask desk place o1 4        then: finish o1, show o1, sum
#include <caf/all.hpp>
#include <chrono>
#include <cstdint>
#include <map>
#include <sstream>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/actors/reply_promise.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/program.hpp"
#include "bulwark/supervision/actor_child.hpp"

#if ORDERS_VERSION >= 2
#define SINCE_VERSION_2(...) __VA_ARGS__
#else
#define SINCE_VERSION_2(...)
#endif

namespace orders {

using namespace std::chrono_literals;

struct place {
  std::string id;
  std::uint32_t pieces = 0;
  SINCE_VERSION_2(std::string note{};)
};
struct finish {
  std::string id;
};
struct show {
  std::string id;
};
struct sum {};

BULWARK_OBJECT(place, BULWARK_FIELD(id), BULWARK_FIELD(pieces) SINCE_VERSION_2(, BULWARK_FIELD(note)))
BULWARK_OBJECT(finish, BULWARK_FIELD(id))
BULWARK_OBJECT(show, BULWARK_FIELD(id))
BULWARK_EMPTY_OBJECT(sum)

struct order {
  std::uint32_t pieces = 0;
  std::uint32_t finished = 0;  ///< How often the order was finished.
  SINCE_VERSION_2(std::string note = "none";)
};
BULWARK_OBJECT(order, BULWARK_FIELD(pieces), BULWARK_FIELD(finished) SINCE_VERSION_2(, BULWARK_FIELD(note)))

struct totals {
  std::uint64_t placed = 0, finished = 0, twice = 0;
  SINCE_VERSION_2(std::uint64_t noted = 0;)
};
BULWARK_OBJECT(totals, BULWARK_FIELD(placed), BULWARK_FIELD(finished),
               BULWARK_FIELD(twice) SINCE_VERSION_2(, BULWARK_FIELD(noted)))

#if ORDERS_VERSION >= 2
struct annotate {
  std::string id{}, note{};
};
BULWARK_OBJECT(annotate, BULWARK_FIELD(id), BULWARK_FIELD(note))
#endif

struct book {
  using commands = bulwark::consensus::message_list<place, finish SINCE_VERSION_2(, annotate)>;
  using queries = bulwark::consensus::message_list<sum, show>;

  bool apply(const place& request) {
    const auto [entry, is_new] = all.try_emplace(request.id);
    if (!is_new) return false;
    entry->second.pieces = request.pieces;
#if ORDERS_VERSION >= 2
    if (!request.note.empty()) {
      entry->second.note = request.note;
      ++noted;
    }
    ++seen;
#endif
    return true;
  }
  bool apply(const finish& request) {
    const auto entry = all.find(request.id);
    if (entry == all.end()) return false;
    return ++entry->second.finished == 1;
  }
#if ORDERS_VERSION >= 2
  bool apply(const annotate& request) {
    const auto entry = all.find(request.id);
    if (entry == all.end()) return false;
    entry->second.note = request.note;
    ++noted;
    return true;
  }
#endif
  [[nodiscard]] totals answer(const sum&) const {
    totals result{.placed = all.size()};
    for (const auto& [id, item] : all) {
      if (item.finished > 0) ++result.finished;
      if (item.finished > 1) ++result.twice;
    }
    SINCE_VERSION_2(result.noted = noted;)
    return result;
  }
  [[nodiscard]] order answer(const show& request) const {
    const auto entry = all.find(request.id);
    return entry == all.end() ? order{} : entry->second;
  }

  std::map<std::string, order> all;
  SINCE_VERSION_2(std::uint64_t noted = 0;)
  /// Version 1 does not count this. Nodes that were upgraded at different times must still agree on it.
  SINCE_VERSION_2(std::uint64_t seen = 0;)
};
BULWARK_OBJECT(book, BULWARK_FIELD(all) SINCE_VERSION_2(, BULWARK_FIELD(noted), BULWARK_FIELD(seen)))

std::string text(bool changed) { return changed ? "yes" : "no"; }
std::string text(const totals& counts) {
  std::ostringstream out;
  out << "placed=" << counts.placed << " finished=" << counts.finished << " twice=" << counts.twice;
  SINCE_VERSION_2(out << " noted=" << counts.noted;)
  return out.str();
}
std::string text(const order& item) {
  std::ostringstream out;
  out << item.pieces << " pieces, finished " << item.finished << " times";
  SINCE_VERSION_2(out << ", note " << item.note;)
  return out.str();
}

/// Parses a line of text, and forwards the request to the order book.
caf::behavior desk(bulwark::service_actor* self, const caf::actor& book) {
  const auto ask = [=](const auto& request, auto reply) {
    bulwark::reply_promise answer{self};
    self->request(book, 10s, request)
        .then([=](const decltype(reply)& response) mutable { answer.deliver(text(response)); },
              [=](const caf::error& error) mutable { answer.deliver(error); });
    return answer.later();
  };
  return {[=](const std::string& line) {
    std::istringstream words{line};
    std::string verb, id;
    words >> verb >> id;
    if (verb == "finish") return ask(finish{id}, bool{});
    if (verb == "show") return ask(show{id}, order{});
    if (verb == "sum") return ask(sum{}, totals{});
    if (verb == "place") {
      place request{.id = id};
      words >> request.pieces;
      SINCE_VERSION_2(words >> request.note;)
      return ask(request, bool{});
    }
#if ORDERS_VERSION >= 2
    if (verb == "annotate") {
      annotate request{.id = id};
      words >> request.note;
      return ask(request, bool{});
    }
#endif
    throw std::invalid_argument{"\"" + verb + "\"; expected place, finish, show or sum"};
  }};
}

std::vector<bulwark::child> office(const bulwark::services& names) {
  return {published(names, "desk/" + std::to_string(names.node()),
                    bulwark::actor_child("desk", desk, names.whereis("book").value()))};
}

}  // namespace orders

CAF_BEGIN_TYPE_ID_BLOCK(orders, caf::first_custom_type_id + 1000)
CAF_ADD_TYPE_ID(orders, (orders::place))
CAF_ADD_TYPE_ID(orders, (orders::finish))
CAF_ADD_TYPE_ID(orders, (orders::show))
CAF_ADD_TYPE_ID(orders, (orders::sum))
CAF_ADD_TYPE_ID(orders, (orders::order))
CAF_ADD_TYPE_ID(orders, (orders::totals))
#if ORDERS_VERSION >= 2
CAF_ADD_TYPE_ID(orders, (orders::annotate))
#endif
CAF_END_TYPE_ID_BLOCK(orders)

int main(int argc, char** argv) {
  return bulwark::run_program(
      argc, argv,
      {.name = "orders",
       .children = orders::office,
       .states = {bulwark::consensus::replicate<orders::book>("book")},
       .configure = [](auto& config) { bulwark::add_messages<caf::id_block::orders>(config); }});
}
