// SPDX-License-Identifier: BSD-3-Clause
// Sends the generated types of schema_pairs.py over every path. It is built twice, with RELEASE 1 and 2.
// A receiver reports what it has read as JSON text, which no schema change affects.
#include <map>

#include "bulwark/parts.hpp"
#include "bulwark/supervision/recoverable_actor.hpp"
#include "frontends/json_text.hpp"
#include "schema_pairs.inc"

namespace probes {

using namespace bulwark;
using json_by_release = std::vector<std::string>;

template <class Value>
std::string describe(const Value& item) {
  return json_text_of({json_value::object{{"item", as_json(item)}, {"release", as_json(RELEASE)}}});
}

template <class Value>
Value parse(const json_by_release& texts) {
  return from_json<Value>(read_json(texts.at(RELEASE - 1)));
}

/// Stores a value, if there is one, and describes what is stored.
struct store {
  using answer = std::string;
  json_by_release texts{};

  template <class Value>
  std::string apply_to(Value& state) const {
    if (!texts.empty()) state = parse<Value>(texts);
    return describe(state);
  }
};

}  // namespace probes

BULWARK_MESSAGES(probes, 1000, store)

// NOLINTBEGIN(bugprone-macro-parentheses): the argument is a namespace
#define DECLARE_MESSAGES(pair, index)                               \
  namespace pair {                                                  \
  struct put {                                                      \
    using answer = std::string;                                     \
    static constexpr auto stable_name = #pair "-put";               \
    level0 item{};                                                  \
  };                                                                \
  struct reply {                                                    \
    level0 item{};                                                  \
    int release = 0;                                                \
  };                                                                \
  struct get {                                                      \
    using answer = reply;                                           \
    static constexpr auto stable_name = #pair "-get";               \
    probes::json_by_release texts{};                                \
  };                                                                \
  struct ledger {                                                   \
    using commands = bulwark::consensus::message_list<put>;         \
    using queries = bulwark::consensus::message_list<get>;          \
    bool apply(const put& command) {                                \
      item = command.item;                                          \
      return true;                                                  \
    }                                                               \
    [[nodiscard]] reply answer(const get&) const { return {item}; } \
    level0 item{};                                                  \
  };                                                                \
  BULWARK_FIELDS(ledger)                                            \
  }                                                                 \
  BULWARK_MESSAGES(pair, 1010 + 10 * (index), put, reply, get)
#define ADD_PATHS(pair, index) paths<pair::level0, pair::put, pair::get, pair::ledger>::add(#pair, program);
// NOLINTEND(bugprone-macro-parentheses)

FOR_EACH_PAIR(DECLARE_MESSAGES)

namespace probes {

std::string points_folder;

struct assembly {
  std::vector<application_part> parts;
  std::vector<job_kind> kinds;
  std::vector<http_offer> offers;
};

template <class Value, class Put, class Get, class Ledger>
struct paths {
  static std::string on_put(const Put& request) { return describe(request.item); }
  static answer_to<Get> on_get(const Get& request) { return {parse<Value>(request.texts), RELEASE}; }

  static caf::behavior serve(service_actor* self, Value* state) {
    return handlers(
        self, [](const Put& request) { return on_put(request); },
        [](const Get& request) { return on_get(request); },
        [state](const store& request) { return request.apply_to(*state); });
  }
  static caf::behavior serve_key(keyed_actor<Value>* self) { return serve(self, &self->kept()); }

  struct recovering : recoverable_actor<Value> {
    using recoverable_actor<Value>::recoverable_actor;
    caf::behavior make_behavior() override { return serve(this, &this->state); }
  };

  static std::vector<child> make_service(const std::string& name, const services& names) {
    const auto node = std::to_string(names.node());
    child spec;
    spec.spec.id = name;
    spec.recovery = make_recovery(
        {.rules = {.every_messages = 1}, .store = make_file_recovery_store(points_folder + node, name)});
    spec.start = [points = spec.recovery](caf::actor_system& system, const caf::actor&) -> caf::actor {
      return system.spawn<recovering>(points);
    };
    return {published(names, "service-" + name + '/' + node, spec)};
  }

  static void add(const std::string& name, assembly& program) {
    const auto service_routes = [name](const services& names) {
      const auto on_first = *names.whereis("service-" + name + "/1"),
                 on_second = *names.whereis("service-" + name + "/2");
      return std::vector{actor_route<Put>("/n1/" + name, on_first), actor_route<Get>("/n1/" + name, on_first),
                         actor_route<store>("/n2/" + name, on_second)};
    };
    program.parts.push_back(
        {.children = [name](const services& names) { return make_service(name, names); }});
    program.parts.push_back(keyed_service(name, serve_key));
    program.parts.push_back(shared_state<Ledger>(name));
    program.kinds.push_back(worker_for<Put>(&on_put, {.tries = 1}));
    program.kinds.push_back(worker_for<Get>(&on_get, {.tries = 1}));
    program.offers.insert(program.offers.end(),
                          {service_routes, offer_keyed<Put, Get, store>(name), offer_job<Put>(),
                           offer_job<Get>(), offer_state<Ledger, Put, Get>(name)});
  }
};

}  // namespace probes

int main(int argc, char** argv) {
  using namespace probes;
  assembly program;
  FOR_EACH_PAIR(ADD_PATHS)
  program.parts.push_back(durable_jobs([kinds = program.kinds](const services& names) mutable {
    for (auto& kind : kinds) kind.options.workers = names.node() == 1 ? 1 : 0;
    return kinds;
  }));
  program.parts.push_back(http_front(program.offers));
  return run_program(argc, argv,
                     {.name = "schemas",
                      .options = {bind_option("points", points_folder, "where recovery points are stored")},
                      .parts = program.parts});
}
