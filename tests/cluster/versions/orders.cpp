// SPDX-License-Identifier: BSD-3-Clause
// A small application in two versions, for tests of upgrades: ORDERS_VERSION is 1 or 2. The second has a
// field more in a command, in what stands in its state many times, in the state itself and in a reply, and
// one more command.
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
  std::uint32_t finished = 0;  ///< so many times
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

  bool apply(const place& what) {
    const auto [at, is_new] = all.try_emplace(what.id);
    if (!is_new) return false;
    at->second.pieces = what.pieces;
#if ORDERS_VERSION >= 2
    if (!what.note.empty()) at->second.note = what.note, ++noted;
    ++seen;
#endif
    return true;
  }
  bool apply(const finish& what) {
    const auto at = all.find(what.id);
    if (at == all.end()) return false;
    return ++at->second.finished == 1;
  }
#if ORDERS_VERSION >= 2
  bool apply(const annotate& what) {
    const auto at = all.find(what.id);
    if (at == all.end()) return false;
    at->second.note = what.note;
    ++noted;
    return true;
  }
#endif
  [[nodiscard]] totals answer(const sum&) const {
    totals all_of_them{.placed = all.size()};
    for (const auto& [id, one] : all) {
      if (one.finished > 0) ++all_of_them.finished;
      if (one.finished > 1) ++all_of_them.twice;
    }
    SINCE_VERSION_2(all_of_them.noted = noted;)
    return all_of_them;
  }
  [[nodiscard]] order answer(const show& what) const {
    const auto at = all.find(what.id);
    return at == all.end() ? order{} : at->second;
  }

  std::map<std::string, order> all;
  SINCE_VERSION_2(std::uint64_t noted = 0;)
  /// Counts what the older version does not: nodes that were upgraded at different times must agree all the
  /// same.
  SINCE_VERSION_2(std::uint64_t seen = 0;)
};
BULWARK_OBJECT(book, BULWARK_FIELD(all) SINCE_VERSION_2(, BULWARK_FIELD(noted), BULWARK_FIELD(seen)))

std::string text(bool changed) { return changed ? "yes" : "no"; }
std::string text(const totals& all) {
  std::ostringstream out;
  out << "placed=" << all.placed << " finished=" << all.finished << " twice=" << all.twice;
  SINCE_VERSION_2(out << " noted=" << all.noted;)
  return out.str();
}
std::string text(const order& one) {
  std::ostringstream out;
  out << one.pieces << " pieces, finished " << one.finished << " times";
  SINCE_VERSION_2(out << ", note " << one.note;)
  return out.str();
}

/// Takes words, and hands them on to the book.
caf::behavior desk(bulwark::service_actor* self, const caf::actor& book) {
  const auto ask = [=](const auto& what, auto reply) {
    bulwark::reply_promise answer{self};
    self->request(book, 10s, what)
        .then([=](const decltype(reply)& said) mutable { answer.deliver(text(said)); },
              [=](const caf::error& why) mutable { answer.deliver(why); });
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
      place what{.id = id};
      words >> what.pieces;
      SINCE_VERSION_2(words >> what.note;)
      return ask(what, bool{});
    }
#if ORDERS_VERSION >= 2
    if (verb == "annotate") {
      annotate what{.id = id};
      words >> what.note;
      return ask(what, bool{});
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
