// SPDX-License-Identifier: BSD-3-Clause
// Goal: a program that was written for an older version goes on compiling and running.
// Method: it uses the common API, including all fields of the options, to run a supervised service with
// recovery behind a router, and a cluster node with a replicated state. Never adapt it to a change of the
// library, because users have written the same code.
#include <unistd.h>

#include <bulwark/actors/core/choosers.hpp>
#include <bulwark/actors/node_config.hpp>
#include <bulwark/actors/reply_promise.hpp>
#include <bulwark/actors/router.hpp>
#include <bulwark/consensus/cluster_node.hpp>
#include <bulwark/consensus/replicated.hpp>
#include <bulwark/supervision/actor_child.hpp>
#include <bulwark/supervision/failure_rules.hpp>
#include <bulwark/supervision/messages.hpp>
#include <bulwark/supervision/recoverable_actor.hpp>
#include <bulwark/supervision/routed_child.hpp>
#include <bulwark/supervision/supervisor.hpp>
#include <bulwark/supervision/tree.hpp>
#include <caf/all.hpp>
#include <filesystem>
#include <iostream>
#include <map>
#include <stdexcept>
#include <string>

using namespace std::chrono_literals;

namespace older {

struct visit {
  std::string guest;
};
struct how_often {
  std::string guest;
};
BULWARK_OBJECT(visit, BULWARK_FIELD(guest))
BULWARK_OBJECT(how_often, BULWARK_FIELD(guest))

struct guest_book {
  using commands = bulwark::consensus::message_list<visit>;
  using queries = bulwark::consensus::message_list<how_often>;

  std::int32_t apply(const visit& command, const bulwark::consensus::apply_context& context) {
    last_ms = context.log_time.count();
    return ++visits[command.guest];
  }
  [[nodiscard]] std::int32_t answer(const how_often& query) const {
    const auto found = visits.find(query.guest);
    return found == visits.end() ? 0 : found->second;
  }

  std::map<std::string, std::int32_t> visits;
  std::int64_t last_ms = 0;
};
BULWARK_OBJECT(guest_book, BULWARK_FIELD(visits), BULWARK_FIELD(last_ms))

}  // namespace older

CAF_BEGIN_TYPE_ID_BLOCK(older, caf::first_custom_type_id + 1000)
CAF_ADD_TYPE_ID(older, (older::visit))
CAF_ADD_TYPE_ID(older, (older::how_often))
CAF_END_TYPE_ID_BLOCK(older)

namespace {

class porter : public bulwark::recoverable_actor<older::guest_book> {
 public:
  using recoverable_actor::recoverable_actor;
  caf::behavior make_behavior() override {
    return {[this](const std::string& guest) {
      if (guest.empty()) throw std::invalid_argument{"a guest without a name"};
      return ++state.visits[guest];
    }};
  }
};

/// A custom chooser that always picks the first worker.
struct choose_first {
  std::size_t choose(const bulwark::worker_view&, const bulwark::routing_call&) { return 0; }
};

bulwark::supervisor_options porters(const caf::actor& router, const bulwark::recovery_ptr& points) {
  const bulwark::child_spec spec{
      .id = "porter",
      .restart = bulwark::restart_type::permanent,
      .shutdown = bulwark::shutdown_policy::within(2s),
      .type = bulwark::child_type::worker,
      .delays = {.initial = 1ms, .max = 1s, .factor = 2.0, .jitter = 0.2},
      .start_timeout = 0s,
      .significant = false,
      .depends_on = {},
      .rules = {bulwark::rule_for_exception<std::logic_error>(bulwark::directive::restart)},
      .own_limit = bulwark::restart_limit{.intensity = 5, .period = 5s},
      .exceeded = bulwark::exceeded_policy::escalate(),
      .progress_limit = 0s,
      .mail = {.carry_over = true, .crashes_max = 1}};
  const auto start = [points](caf::actor_system& where, const caf::actor&) -> caf::actor {
    return where.spawn<porter>(points);
  };
  return {.name = "porters",
          .flags = {.strategy = bulwark::restart_strategy::one_for_one,
                    .intensity = 5,
                    .period = 5s,
                    .kill_limit = 5s,
                    .shutdown = bulwark::auto_shutdown::never,
                    .start_width = 1,
                    .gives_up_quietly = false},
          .children = {bulwark::routed_child(router, {.spec = spec, .start = start, .recovery = points})},
          .sink = [](const bulwark::supervision_event& event) { std::cout << event << '\n'; },
          .parent = {},
          .seed = 1,
          .restart_rate = {}};
}

template <class Reply, class... Question>
Reply ask(caf::scoped_actor& self, const caf::actor& whom, const Question&... question) {
  Reply got{};
  self->request(whom, 10s, question...)
      .receive([&](const Reply& reply) { got = reply; },
               [&](const caf::error& problem) { std::cout << bulwark::error_text(problem) << '\n'; });
  return got;
}

bool remembers_behind_a_router(caf::actor_system& system) {
  const auto router = bulwark::make_router(
      system, {.name = "porters",
               .policy = {.kind = bulwark::routing_kind::p2c, .alpha = 1.0, .bound = 1.25},
               .rules = {.bounds = {.per_worker = 10,
                                    .in_flight = 0,
                                    .rule = bulwark::when_full::block,
                                    .waiting_max = 100,
                                    .waiting_limit = 5s},
                         .slow_start = {},
                         .ejection = {.failures = 0},
                         .report_limit = 10s},
               .delivery = bulwark::delivery_mode::at_most_once,
               .attempts_max = 3,
               .answer_limit = 10s,
               .key_of = {},
               .rank_of = {},
               .is_failure = {},
               .seed = 1});
  bulwark::set_policy(router, bulwark::any_chooser{choose_first{}});
  const auto points = bulwark::make_recovery({.rules = {.every_messages = 1, .keep = 2, .tries = 2},
                                              .store = bulwark::make_memory_recovery_store(),
                                              .state_version = 1});
  const auto root = bulwark::spawn_supervisor(system, porters(router, points));

  caf::scoped_actor self{system};
  const bool first = ask<std::int32_t>(self, router, std::string{"Ann"}) == 1;
  ask<std::int32_t>(self, router, std::string{});  // This crashes the porter.
  const bool second = ask<std::int32_t>(self, router, std::string{"Ann"}) == 2;
  const bool seen = bulwark::to_text(bulwark::tree_of(system, root)).find("porter") != std::string::npos;
  const bool complete = bulwark::counts_of(router).add_up();
  bulwark::ask_to_stop(root);
  self->wait_for(root);
  return first && second && seen && complete;
}

bool serves_as_a_node(caf::actor_system& system, const std::filesystem::path& directory) {
  bulwark::consensus::cluster_node node{
      system,
      {.cluster = "older",
       .self = 1,
       .listen = {"127.0.0.1", 0},
       .peers = {},
       .voters = {1},
       .replace_after = {},
       .roles = {"front"},
       .directory = directory,
       .interval = 50ms,
       .timeout = 200ms,
       .detector = bulwark::detector_kind::phi,
       .threshold = 8,
       .window = 200,
       .snapshot_bytes = 1u << 20,
       .states = {bulwark::consensus::replicate<older::guest_book>("book")},
       .machine = {},
       .load = {},
       .services = {},
       .children = [](const bulwark::services& names) -> std::vector<bulwark::child> {
         const auto greet = +[](bulwark::service_actor*, const std::string& word) -> caf::behavior {
           return {[word](const std::string& whom) { return word + " " + whom; }};
         };
         return {published(names, "greeter", bulwark::actor_child("greeter", greet, "hello"))};
       },
       .flags = {},
       .sink = {},
       .on_verdict = {},
       .on_anomaly = {},
       .on_group = {},
       .leave_patience = 100ms,
       .tls = {},
       .insecure = false}};
  const auto greeter = node.services().whereis("greeter");
  const auto book = node.services().whereis("book");
  if (!greeter || !book) return false;

  caf::scoped_actor self{system};
  const bool greets = ask<std::string>(self, *greeter, std::string{"Ann"}) == "hello Ann";
  const bool counts = ask<std::int32_t>(self, *book, older::visit{"Ann"}) == 1;
  const bool once =
      ask<std::int32_t>(self, *book, bulwark::consensus::session_key{"till", 1}, older::visit{"Ann"}) == 2 &&
      ask<std::int32_t>(self, *book, bulwark::consensus::session_key{"till", 1}, older::visit{"Ann"}) == 2;
  return greets && counts && once && ask<std::int32_t>(self, *book, older::how_often{"Ann"}) == 2;
}

}  // namespace

int main() {
  struct older_config : bulwark::node_config {
    older_config() {
      bulwark::consensus::add_cluster_messages(*this);
      add_message_types<caf::id_block::older>();
    }
  } config;
  caf::actor_system system{config};
  const auto directory =
      std::filesystem::temp_directory_path() / ("bulwark-older-" + std::to_string(::getpid()));
  const bool remembers = remembers_behind_a_router(system), serves = serves_as_a_node(system, directory);
  std::filesystem::remove_all(directory);
  std::cout << "an older program: " << (remembers ? "remembers" : "FORGETS") << ", "
            << (serves ? "serves" : "DOES NOT SERVE") << std::endl;
  return remembers && serves ? 0 : 1;
}
