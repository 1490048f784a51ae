// SPDX-License-Identifier: BSD-3-Clause
#include <mutex>
#include <set>

#include "bulwark/actors/proxy_actor.hpp"
#include "bulwark/supervision/process_child.hpp"
#include "services/services_state.hpp"

namespace bulwark::child_processes {

namespace {

/// Tells the routers of the cluster how many requests a node's processes have.
class pool_front final : public proxy_actor, public mailbox_gauge {
 public:
  pool_front(caf::actor_config& config, caf::actor router)
      : proxy_actor{config}, router_{std::move(router)} {}

  using proxy_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr element, actor_host host) override {
    if (!is_exit(std::as_const(*element).content())) hand_on(router_, std::move(element), host);
  }

  [[nodiscard]] std::int64_t depth() const noexcept override {
    const auto counts = counts_of(router_);
    return counts.in_flight + static_cast<std::int64_t>(counts.waiting);
  }
  [[nodiscard]] std::uint64_t handled() const noexcept override { return counts_of(router_).done; }
  const char* name() const override { return "bulwark.process_pool"; }

 private:
  void let_go() override { ask_to_stop(router_); }

  const caf::actor router_;
};

/// Requests wait in the router, and not behind a handler that may never return.
caf::actor pool_router(caf::actor_system& system, const std::string& name,
                       const process_pool_options& options) {
  if (options.processes == 0 || options.processes > pool_processes_max)
    throw std::invalid_argument{name + ": processes is " + std::to_string(options.processes) +
                                "; expected 1 to " + std::to_string(pool_processes_max)};
  if (options.requests_per_process == 0 || options.requests_per_process > 1000 || options.queue_max == 0)
    throw std::invalid_argument{name +
                                ": expected requests_per_process from 1 to 1000, and queue_max above 0"};
  if (const auto problem =
          process_options{options.memory_max, options.time_limit, options.start_timeout}.validate();
      !problem.empty())
    throw std::invalid_argument{name + ": " + problem};
  router_options routing{.name = name, .policy = {routing_kind::least_loaded}};
  routing.answer_limit +=
      std::min<duration>(options.time_limit, std::chrono::days{30}) * options.requests_per_process;
  routing.rules.bounds.per_worker = options.requests_per_process;
  routing.rules.bounds.rule = when_full::block;
  routing.rules.bounds.waiting_max = options.queue_max;
  routing.rules.bounds.waiting_limit = routing.answer_limit;
  return make_router(system, std::move(routing));
}

/// A node's instance of a service. It keeps its name while processes restart, because a new claim would fail
/// the requests of other nodes. This class is thread-safe.
class pool_instance {
 public:
  pool_instance(const services& names, const std::string& service, const process_pool_options& options)
      : names_{names},
        name_{service + '/' + std::to_string(names.node())},
        router_{pool_router(names.state()->system(), service, options)} {}

  caf::actor add_worker(const std::string& id) {
    auto ref = make_stable_ref(router_->home_system(), {.name = id});
    bulwark::add_worker(router_, ref, 1, id);
    drain_worker(router_, ref);
    return ref;
  }

  /// A process that is down gets no requests, and neither does a node on which none can start.
  void update(const caf::actor& worker, availability state) {
    drain_worker(router_, worker, state != availability::ready);
    const std::lock_guard guard{mutex_};
    if (state == availability::cannot_start && usable_.erase(worker.id()) > 0 && usable_.empty())
      names_.withdraw(name_);
    if (state != availability::ready) return;
    if (const auto problem = usable_.empty() ? names_.publish(name_, front_) : caf::error{})
      throw std::runtime_error{"cannot be published as " + name_ + ": " + error_text(problem)};
    usable_.insert(worker.id());
  }

  void withdraw(bool for_good) {
    if (for_good) proxy_behind<pool_front>(front_).end(shutdown_reason());
    const std::lock_guard guard{mutex_};
    usable_.clear();
    names_.withdraw(name_);
  }

 private:
  const services names_;
  const std::string name_;
  const caf::actor router_;
  const caf::actor front_ = make_proxy<pool_front>(router_->home_system(), router_);
  std::mutex mutex_;
  std::set<caf::actor_id> usable_;
};

using availability_callback = std::function<void(availability)>;

child pool_supervisor(const services& names, const std::string& name, const process_pool_options& options,
                      const std::function<child(const availability_callback&)>& make_worker) {
  const auto instance = std::make_shared<pool_instance>(names, name, options);
  std::vector<child> workers;
  while (workers.size() < options.processes) {
    const auto id = name + '-' + std::to_string(workers.size() + 1);
    const auto ref = instance->add_worker(id);
    auto& worker = workers.emplace_back(make_worker(std::bind_front(&pool_instance::update, instance, ref)));
    worker.ref = ref;
    worker.spec.id = id;
    worker.spec.delays = pool_restart_delays;
    worker.spec.mail.carry_over = true;
  }
  auto pool =
      supervisor_child({.name = name,
                        .flags = {.intensity = supervisor_flags::unlimited, .start_width = options.processes},
                        .children = std::move(workers)});
  pool.gone = [instance, release_children = pool.gone](bool for_good) {
    instance->withdraw(for_good);
    release_children(for_good);
  };
  return pool;
}

/// Returns the same tree with copies of an ordinary child, for a test cluster.
child simulated_pool(const services& names, const std::string& name, const process_pool_options& options,
                     const child& in_process) {
  return pool_supervisor(names, name, options, [&](const availability_callback& report) {
    auto worker = in_process;
    worker.start = [report, start = worker.start](caf::actor_system& system, const caf::actor& supervisor) {
      report(availability::ready);
      return start(system, supervisor);
    };
    return worker;
  });
}

}  // namespace

child process_pool(const services& names, const std::string& name, const process_pool_options& options,
                   process_definition definition) {
  definition.limits = {options.memory_max, options.time_limit, options.start_timeout};
  return pool_supervisor(names, name, options, [&](const availability_callback& report) {
    definition.on_availability = report;
    return process_child(name, definition);
  });
}

}  // namespace bulwark::child_processes

bulwark::child bulwark::detail::isolated_pool(const services& names, const std::string& name,
                                              const process_pool_options& options,
                                              const std::string& definition, const child& in_process) {
  if (simulates_isolation()) return child_processes::simulated_pool(names, name, options, in_process);
  return child_processes::process_pool(names, name, options,
                                       child_processes::isolated_definition({definition}, names));
}
