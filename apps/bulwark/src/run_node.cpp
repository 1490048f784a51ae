// SPDX-License-Identifier: BSD-3-Clause
#include <pthread.h>
#include <unistd.h>

#include <caf/all.hpp>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstring>
#include <memory>
#include <random>
#include <set>
#include <string>

#include "backups/commands/program_backups.hpp"
#include "bulwark/actors/core/one_line.hpp"
#include "bulwark/actors/load_shedding.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/node_warnings.hpp"
#include "bulwark/actors/spdlog.hpp"
#include "bulwark/actors/system_actor.hpp"
#include "bulwark/actors/tls.hpp"
#include "bulwark/cluster/control_client.hpp"
#include "bulwark/cluster/ignored_signal.hpp"
#include "bulwark/cluster/launcher_link.hpp"
#include "bulwark/consensus/cluster_node.hpp"
#include "bulwark/consensus/holder_identity.hpp"
#include "bulwark/supervision/crash_reports.hpp"
#include "bulwark/supervision/heartbeat_monitor.hpp"
#include "bulwark/supervision/messages.hpp"
#include "bulwark/supervision/process_child.hpp"
#include "bulwark/supervision/storm_sink.hpp"
#include "enrollment/enrol.hpp"
#include "enrollment/local_registry.hpp"
#include "isolation.hpp"
#include "node/architecture.hpp"
#include "node/crash_history.hpp"
#include "node/drain_times.hpp"
#include "node/logging.hpp"
#include "node/option_parser.hpp"
#include "node/previous_crash.hpp"
#include "node/process_end.hpp"
#include "node/resource_watch.hpp"
#include "node/service_manager.hpp"
#include "node_tree.hpp"

namespace bulwark {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

using node::exit_data;
using node::exit_gave_up;
using node::exit_not_started;
using node::exit_usage;

/// Events of the tree that can be asked for.
constexpr std::size_t events_kept = 1000;

/// Who has just been told that the node is ready still gets in.
constexpr auto ready_grace = 100ms;

/// Tells the main thread that the tree has ended, or got ready.
constexpr int signal_ended = SIGUSR1;
constexpr int signal_ready = SIGUSR2;

/// Signals are taken by the main thread alone; every thread that comes later inherits the mask.
sigset_t block_signals() {
  sigset_t set;
  sigemptyset(&set);
  for (const int one : {SIGTERM, SIGINT, signal_ended, signal_ready}) sigaddset(&set, one);
  if (!cluster::is_ignored(SIGHUP)) sigaddset(&set, SIGHUP);
  pthread_sigmask(SIG_BLOCK, &set, nullptr);
  std::signal(SIGPIPE, SIG_IGN);
  return set;
}

/// The next signal, or 0 if none comes by then.
int await_signal(const sigset_t& set, clock::time_point until) {
  const auto left = std::max(until - clock::now(), clock::duration{0});
  const timespec limit{std::chrono::duration_cast<std::chrono::seconds>(left).count(),
                       static_cast<long>((left % 1s).count())};
  const int got = sigtimedwait(&set, nullptr, &limit);
  return got < 0 ? 0 : got;
}

bool is_stop(int signal) { return signal == SIGTERM || signal == SIGINT || signal == SIGHUP; }

/// Passes "ready" on to the main thread; stands in for the parent of the root supervisor.
caf::behavior ready_listener(system_actor* self, pthread_t main_thread) {
  self->set_default_handler(caf::skip);
  return {[main_thread](child_ready) { pthread_kill(main_thread, signal_ready); }};
}

void log_event(const supervision_event& event) {
  const bool routine = event.kind == event_kind::started || event.kind == event_kind::ready ||
                       event.kind == event_kind::stopped;
  spdlog::log(routine ? spdlog::level::debug : spdlog::level::warn, "{}", to_string(event));
}

std::uint64_t draw_incarnation() {
  // Grows from life to life as long as the clock does, and differs even if it does not.
  const auto since_epoch = std::chrono::system_clock::now().time_since_epoch();
  return static_cast<std::uint64_t>(
             std::chrono::duration_cast<std::chrono::nanoseconds>(since_epoch).count()) ^
         (std::random_device{}() & 0xff);
}

/// Runs until the tree has ended; returns the exit code.
class node_run {
 public:
  node_run(const node::primary_service_factory& primary, const node::node_options& options,
           const application& app, const consensus::data_directory& data, std::shared_ptr<tls_endpoint> tls,
           std::shared_ptr<node::local_registry> own, caf::actor_system& system, const sigset_t& signals,
           bool is_restart)
      : options_{options}, app_{app}, signals_{signals}, facts_{std::make_shared<node::node_facts>()} {
    facts_->id = "n" + std::to_string(options.id);
    facts_->cluster = options.cluster;
    facts_->incarnation = draw_incarnation();
    facts_->is_supervised = options.is_supervised;
    facts_->is_restart = is_restart;
    facts_->app_version = app.version;
    if (cluster::launcher_link::of_process().exists())
      facts_->launched_nodes = static_cast<std::uint32_t>(options.peers.size() + 1);
    facts_->started = clock::now();
    const auto main_thread = pthread_self();
    parent_ = system.spawn(ready_listener, main_thread);
    tree_ = std::make_unique<node::node_tree>(system,
                                              node::node_parts{.options = &options,
                                                               .app = &app,
                                                               .data = &data,
                                                               .facts = facts_,
                                                               .sink = sink(),
                                                               .events = events_,
                                                               .parent = parent_,
                                                               .tls = std::move(tls),
                                                               .drain = [] { ::kill(::getpid(), SIGTERM); },
                                                               .own = std::move(own),
                                                               .primary = &primary});
    tree_->root()->attach_functor(
        [main_thread](const caf::error&) { pthread_kill(main_thread, signal_ended); });
  }

  ~node_run() {
    log_.flush(clock::now());
    caf::anon_send_exit(parent_, caf::exit_reason::kill);
  }

  int run() {
    for (;;) {
      const int got = await_signal(signals_, clock::now() + 1s);
      log_.tick(clock::now());
      if (got == signal_ready) announce();
      resources_.check(clock::now());
      previous_crash_.check(clock::now(), sink());
      if (is_duplicate()) node::end_process(exit_data);
      if (is_watched_ && cluster::ask({options_.data, R"({"do":"status"})"}, 1s).ok())
        node::notify_service_manager("WATCHDOG=1");
      if (facts_->phase == node::node_phase::starting)
        node::notify_service_manager("EXTEND_TIMEOUT_USEC=10000000");
      if (got == 0 && facts_->phase == node::node_phase::starting) tell_what_it_waits_for();
      if (got == signal_ended && facts_->phase == node::node_phase::starting) {
        spdlog::critical("the node could not start");
        return exit_not_started;
      }
      if (got == signal_ended) {
        spdlog::critical("the root supervisor gave up; the process exits so that it can be restarted");
        return exit_gave_up;
      }
      if (!is_stop(got)) continue;
      crashes_.on_orderly_stop();
      return stop(got);
    }
  }

 private:
  /// It must not drain or leave: the cluster would take that for the word of the other process.
  static bool is_duplicate() {
    const auto warnings = process_warnings().all();
    const auto found = std::ranges::find(warnings, "duplicate-node", &node_warning::about);
    if (found != warnings.end()) spdlog::critical("the node stops: {}", found->text);
    return found != warnings.end();
  }

  void announce() {
    if (facts_->phase.exchange(node::node_phase::up) != node::node_phase::starting) return;
    if (const auto resp = tree_->resp(); resp.empty()) {
      spdlog::info("serves peers at {}", facts_->listen);
      std::printf("ready id=%s listen=%s\n", facts_->id.c_str(), facts_->listen.c_str());
    } else {
      spdlog::info("serves clients at {} and peers at {}", resp, facts_->listen);
      std::printf("ready id=%s resp=%s listen=%s\n", facts_->id.c_str(), resp.c_str(),
                  facts_->listen.c_str());
    }
    std::fflush(stdout);
    if (!facts_->monitor.empty())
      spdlog::info("the dashboard, probes and metrics are at http://{}", facts_->monitor);
    node::notify_service_manager("READY=1\nSTATUS=serves");
  }

  /// To its launcher: the control socket is not there yet, and the log may lie on the disk that is full.
  void tell_what_it_waits_for() {
    if (!cluster::launcher_link::of_process().exists()) return;
    for (const auto& one : process_warnings().all()) {
      const bool is_slow_start = one.about.starts_with(child_processes::slow_start_subject);
      if (!is_slow_start && one.bars != warning_bar::starting) continue;
      if (is_slow_start) std::puts(std::string{cluster::launcher_link::needs_time}.c_str());
      if (told_.insert(one.about).second)
        std::puts((std::string{cluster::launcher_link::waits} + one_line(one.text)).c_str());
      std::fflush(stdout);
    }
  }

  /// The log is spared storms; who asks for events gets them all, as far as they are kept.
  event_sink sink() const {
    return [log = log_.sink(), events = events_](const supervision_event& event) {
      events->push(event);
      log(event);
    };
  }

  /// A test cluster repeats these steps without blocking, in tests/kit/cluster/process/graceful_stop.cpp.
  int stop(int signal) {
    spdlog::info("got {}; drains for at most {} ms", strsignal(signal), options_.drain.count());
    node::notify_service_manager("STOPPING=1");
    const auto before = facts_->phase.exchange(node::node_phase::draining);
    const auto open_until = clock::now() + std::min<clock::duration>(options_.drain, ready_grace);
    // While clients are still served: their requests go on to the next leader, which need not be elected
    // then.
    if (before == node::node_phase::up) tree_->hand_leadership_over();
    const auto drained_by = clock::now() + options_.drain;
    tree_->services().begin_drain();
    // Before the names go: a question that was just taken may not have reached its service yet.
    while ((tree_->is_asked() || tree_->services().is_drain_held()) &&
           clock::now() < drained_by - options_.drain / 2)
      rest_for(2ms);
    tree_->drain_services();
    while (!tree_->is_relieved() && clock::now() < drained_by) rest_for(10ms);
    if (app_.children && tree_->has_successor()) rest_for(node::hand_over_grace);
    while (before == node::node_phase::up && clock::now() < open_until) rest_for(2ms);
    // Last: a client that knows no other address misses the node from here on until it is started again.
    tree_->drain_clients();
    const auto parted_by = std::max(drained_by, clock::now() + std::min<clock::duration>(options_.drain, 1s));
    while (tree_->connections() > 0 && clock::now() < parted_by) rest_for(2ms);
    tree_->leave(node::leave_timeout);
    // One child that does not stop must not keep the others from it.
    caf::anon_send(tree_->root(), stop_tree{node::tree_stop_timeout_ms});
    const auto stopped_by = clock::now() + options_.drain + 5s;
    while (!has_ended_) {
      const int got = await_signal(signals_, stopped_by);
      if (got == signal_ended) break;
      if (is_stop(got)) node::end_process(128 + got);
      if (got == 0) {
        spdlog::error("the tree did not stop in time; the process exits without waiting for it");
        node::end_process(exit_gave_up);
      }
    }
    spdlog::info("stopped");
    return facts_->exit_code;
  }

  /// A second signal to stop ends the process.
  void rest_for(std::chrono::milliseconds time) {
    const auto until = clock::now() + time;
    while (clock::now() < until) {
      const int got = await_signal(signals_, until);
      if (is_stop(got)) node::end_process(128 + got);
      has_ended_ = has_ended_ || got == signal_ended;
    }
  }

  const node::node_options& options_;
  const application& app_;
  const sigset_t& signals_;
  std::shared_ptr<node::node_facts> facts_;
  const storm_sink log_{log_event, {}};
  const std::shared_ptr<node::event_ring> events_ = std::make_shared<node::event_ring>(events_kept);
  caf::actor parent_;
  std::unique_ptr<node::node_tree> tree_;
  node::resource_watch resources_;
  const node::crash_history crashes_{options_.data, options_.id};
  node::previous_crash previous_crash_{options_.data};
  std::set<std::string> told_;  ///< what it has said that it waits for
  bool has_ended_ = false;      ///< the tree, while it was to drain
  const bool is_watched_ = std::getenv("WATCHDOG_USEC") != nullptr;
};

int run(const node::primary_service_factory& primary, node::node_options options, const application& app) {
  auto file = node::enrol(options, backups::with_archives({primary.store, app.states}), [] {
    // A signal ends the process as long as it is not blocked, unless that is the first of a container.
    const auto stops = block_signals();
    return !is_stop(await_signal(stops, clock::now() + 500ms));
  });
  options.is_supervised =
      options.is_supervised || std::getenv("NOTIFY_SOCKET") || cluster::launcher_link::of_process().exists();
  const auto signals = block_signals();
  node::set_up_logging(options);
  report_crashes(
      {node::previous_crash::record_in(options.data), options.format == node::log_format::json_lines});
  process_shedding().queue_time = options.queue_time;
  std::unique_ptr<consensus::data_directory> data;
  bool is_restart = false;
  try {
    if (file) node::begin_enrolled(options, *file);
    data = std::make_unique<consensus::data_directory>(
        options.data, consensus::data_identity{options.cluster, consensus::node_id{options.id}});
    is_restart = node::claim_for_architecture(options.data);
  } catch (const std::runtime_error& problem) {
    spdlog::critical("{}", problem.what());
    return node::exit_code_for_data_problem(options.data);
  }
  std::shared_ptr<tls_endpoint> tls;
  try {
    if (options.tls.any()) tls = make_tls_endpoint(options.tls, options.cluster, options.id);
  } catch (const std::runtime_error& problem) {
    spdlog::critical("{}", problem.what());
    return node::exit_code_for_tls_problem(options.tls);
  }
  consensus::set_process_lock_identity(data->lock_identity());
  node_config config;
  consensus::add_cluster_messages(config);
  if (app.configure) app.configure(config);
  caf::actor_system system{config};
  system.await_actors_before_shutdown(false);
  int code = 0;
  try {
    code = node_run{primary, options, app,
                    *data,   tls,     file ? std::make_shared<node::local_registry>(options, *file) : nullptr,
                    system,  signals, is_restart}
               .run();
  } catch (const std::invalid_argument& problem) {
    spdlog::critical("{}", problem.what());
    code = exit_usage;
  } catch (const std::exception& problem) {
    spdlog::critical("{}", problem.what());
    code = exit_not_started;
  }
  // What is durable is durable; nothing is won by waiting for actors that may be stuck.
  std::fflush(nullptr);
  if (code == node::exit_to_restart && !options.is_supervised) node::restart_in_place();
  node::end_process(code);
}

}  // namespace

int node::run_node_with(const primary_service_factory& primary, int argc, char** argv,
                        const application& given) {
  const auto app = with_parts_taken_in(with_isolation(given));
  try {
    auto options = node::parse_node_options(argc, argv, app.name, app.options, primary.store.has_store);
    // Whoever lists the processes would see it for as long as the node runs.
    for (int at = 1; at < argc; ++at)
      if (options.token.size() > 1 && argv[at] == options.token)
        std::memset(argv[at], 'x', options.token.size());
    return run(primary, std::move(options), app);
  } catch (const node::options_exit& end) {
    if (end.code == exit_data) cluster::launcher_link::of_process().leave({end.what(), true});
    if (end.code == 0)
      std::fputs(end.what(), stdout);
    else if (end.code != exit_usage)
      std::fprintf(stderr, "%s: %s\n", app.name.c_str(), end.what());
    else
      std::fprintf(stderr, "%s node: %s (%s node --help lists the options)\n", app.name.c_str(), end.what(),
                   app.name.c_str());
    return end.code;
  } catch (const std::exception& problem) {
    std::fprintf(stderr, "%s node: %s\n", app.name.c_str(), problem.what());
    return exit_usage;
  }
}

}  // namespace bulwark
