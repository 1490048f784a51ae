// SPDX-License-Identifier: BSD-3-Clause
#include "virtual_multiplexer.hpp"

#include <array>
#include <caf/io/basp_broker.hpp>
#include <set>
#include <thread>

#include "bulwark/actors/actor_as.hpp"
#include "bulwark/actors/node_config.hpp"
#include "bulwark/actors/simulated_process.hpp"
#include "runtime/node_scheduler.hpp"
#include "virtual_scribe.hpp"

namespace bulwark::testkit::detail {

namespace {

class virtual_middleman final : public caf::io::middleman {
 public:
  explicit virtual_middleman(caf::actor_system& system) : middleman{system}, backend_{system} {}

  caf::io::network::multiplexer& backend() override { return backend_; }

  /// CAF would derive the node's ID from the real machine. The order of its hash tables depends on that ID.
  void init(caf::actor_system_config&) override {
    std::array<std::uint8_t, 20> host{};
    for (auto& byte : host) byte = static_cast<std::uint8_t>(random_bits());
    const_cast<caf::node_id&>(system().node()) = caf::make_node_id(1, host);
  }

  void stop() override { backend_.stop_broker(); }

#if CAF_MAJOR_VERSION == 0
  static caf::actor_system::module* make(caf::actor_system& system, caf::detail::type_list<>) {
    return new virtual_middleman{system};
  }

  void start() override { named_broker<caf::io::basp_broker>(caf::atom("BASP")); }
#else
  static caf::actor_system_module* make(caf::actor_system& system) { return new virtual_middleman{system}; }

  void start() override { named_broker<caf::io::basp_broker>("BASP"); }
#endif

 private:
  virtual_multiplexer backend_;
};

#if CAF_MAJOR_VERSION == 0
caf::actor_system* multiplexer_argument(caf::actor_system& system) { return &system; }
#else
caf::actor_system& multiplexer_argument(caf::actor_system& system) { return system; }
#endif

}  // namespace

void virtual_multiplexer::use_for(caf::actor_system_config& config) {
  config.load<virtual_middleman>();
  set_network_options(config, {});
}

virtual_multiplexer::virtual_multiplexer(caf::actor_system& system)
    : multiplexer{multiplexer_argument(system)} {
  thread_id(std::this_thread::get_id());
}

virtual_multiplexer::~virtual_multiplexer() {
  for (; has_jobs(); jobs_.pop_front()) caf::intrusive_ptr_release(jobs_.front());
}

void virtual_multiplexer::attach(virtual_network& network, std::uint32_t node) {
  network_ = &network;
  node_ = node;
}

void virtual_multiplexer::stop_broker() {
  run();
  const auto handle = basp_of(system());
  auto* const broker = actor_as<caf::io::basp_broker>(handle);
  if (broker->getf(caf::abstract_actor::is_terminated_flag)) return;
  broker->context(this);
  broker->quit();
  broker->finalize();
#if CAF_MAJOR_VERSION == 0
  // A broker skips this step, which closes its mailbox. Its next heartbeat timer would then stay in there,
  // and keep the broker alive as the sender.
  broker->scheduled_actor::cleanup({}, this);  // NOLINT(bugprone-parent-virtual-call)
#endif
  run();
}

caf::io::scribe_ptr virtual_multiplexer::make_scribe(socket_ptr socket) {
  return caf::make_counted<virtual_scribe>(*this, *network_, std::move(socket),
                                           caf::io::connection_handle::from_int(next_handle_++));
}

void virtual_multiplexer::listen(const caf::actor& connector, std::uint16_t port) {
  network_->listen(node_, [this, connector, port](socket_ptr socket) {
    caf::anon_send(basp_of(system()), caf::publish_atom_v, make_scribe(std::move(socket)), port,
                   caf::actor_cast<caf::strong_actor_ptr>(connector), std::set<std::string>{});
  });
}

void virtual_multiplexer::dial(const peer_address& address, duration timeout,
                               std::function<void(simulated_dial)> on_result) {
  network_->dial(
      node_, address.port, timeout, [this, on_result](const socket_ptr& socket, std::string problem) {
        if (!socket) return on_result({.problem = std::move(problem)});
        on_result(
            {.connection = make_scribe(socket), .shut_down = [this, socket] { network_->close(socket); }});
      });
}

void virtual_multiplexer::enqueue(caf::resumable* job) {
  if (job->subtype() == caf::resumable::scheduled_actor) {
    schedule_turn(system(), job);
  } else {
    jobs_.push_back(job);
  }
}

bool virtual_multiplexer::try_run_once() {
  if (!has_jobs()) return false;
  auto* const job = jobs_.front();
  jobs_.pop_front();
  if (job->resume(this, node_config_options{}.throughput) == caf::resumable::resume_later) {
    jobs_.push_back(job);
  } else {
    caf::intrusive_ptr_release(job);
  }
  return true;
}

void virtual_multiplexer::run() {
  while (has_jobs()) run_once();
}

void virtual_multiplexer::reject_socket() {
  throw test_cluster_error{"a node of a test cluster cannot open real sockets with CAF; use a frontend"};
}

}  // namespace bulwark::testkit::detail
