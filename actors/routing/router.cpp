// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/router.hpp"

#include <caf/all.hpp>
#include <ostream>
#include <sstream>
#include <stdexcept>
#include <utility>

#include "bulwark/actors/core/invariant.hpp"
#include "bulwark/actors/proxy_actor.hpp"
#include "refs/locked_pass.hpp"
#include "refs/reply_route.hpp"
#include "router_hub.hpp"

namespace bulwark {

namespace {

/// The handle: an actor without a mailbox. Its state is the hub.
class router final : public proxy_actor {
 public:
  router(caf::actor_config& config, std::shared_ptr<router_hub> shared)
      : proxy_actor{config}, hub{std::move(shared)} {}

  /// CAF 1 calls on_unreachable() only for what has not ended. Nobody can answer it any more.
  ~router() override { hub->close(true); }

  using proxy_actor::enqueue;

  void enqueue(caf::mailbox_element_ptr element, actor_host host) override {
    if (element->mid.is_response()) {
      if (locked_pass::is_open()) return answer_later(std::move(element));
      return hub->answered(std::move(element), host);
    }
    if (!element->mid.is_request() && is_exit(std::as_const(*element).content()))
      return close(element->content().get_as<caf::exit_msg>(0).reason, false);
    hub->submit(std::move(element), host);
  }

  const char* name() const override { return "bulwark.router"; }

  void on_unreachable() override { close(caf::make_error(caf::exit_reason::unreachable), true); }

  const std::shared_ptr<router_hub> hub;

 private:
  /// Keeps the router: the request that is answered may hold the last reference.
  void answer_later(caf::mailbox_element_ptr element) {
    const auto answer = std::make_shared<caf::mailbox_element_ptr>(std::move(element));
    locked_pass::put_off(
        [self = caf::strong_actor_ptr{ctrl()}, answer] { self->enqueue(std::move(*answer), nullptr); });
  }

  void close(caf::error reason, bool lost) {
    hub->close(lost);
    end(std::move(reason));
  }
};

router_hub& hub_of(const caf::actor& handle) { return *proxy_behind<router>(handle).hub; }

router* router_behind(const caf::strong_actor_ptr& sender) {
  return sender ? dynamic_cast<router*>(sender->get()) : nullptr;
}

/// The attempt is left out.
std::uint64_t number_of_request(caf::message_id mid) {
  return mid.request_id().integer_value() &
         ((std::uint64_t{1} << pending_table<pending_answer>::number_bits) - 1);
}

delivery_id id_of_request(const caf::strong_actor_ptr& sender, caf::message_id mid) {
  return {caf::to_string(sender), number_of_request(mid)};
}

/// What a router of another node calls it. Routers here that deliver at most once give no name of their own.
std::optional<delivery_id> name_from_afar(caf::strong_actor_ptr sender, caf::message_id mid) {
  for (auto* by = router_behind(sender); by; by = router_behind(sender)) {
    if (by->hub->options().delivery == delivery_mode::at_least_once) return std::nullopt;
    auto before = by->hub->asker_of(number_of_request(mid));
    sender = std::move(before.actor);
    mid = before.mid;
  }
  return name_of_delivery(sender);
}

}  // namespace

std::optional<delivery_id> named_by_router(const caf::mailbox_element& request) {
  const auto* by = router_behind(request.sender);
  if (!by || by->hub->options().delivery != delivery_mode::at_least_once) return std::nullopt;
  return id_of_request(request.sender, request.mid);
}

std::string validate(const router_options& options) {
  if (auto problem = validate(options.rules); !problem.empty()) return problem;
  if (options.policy.kind == routing_kind::consistent_hash && !options.key_of)
    return "consistent_hash needs key_of";
  if (!(options.remote_weight > 0 && options.remote_weight <= 1))
    return "remote_weight must be above 0 and at most 1";
  if (options.attempts_max < 1 || options.attempts_max > 15) return "attempts_max must be between 1 and 15";
  if (options.answer_limit <= duration::zero()) return "answer_limit must be above 0";
  return {};
}

caf::actor make_router(caf::actor_system& system, router_options options) {
  if (const auto problem = validate(options); !problem.empty())
    throw std::invalid_argument{"router " + options.name + ": " + problem};
  const auto hub = std::make_shared<router_hub>(system, std::move(options));
  auto handle = make_proxy<router>(system, hub);
  hub->attach(handle.address());
  return handle;
}

caf::actor make_router(caf::actor_system& system, std::string name, routing_policy policy) {
  router_options options;
  options.name = std::move(name);
  options.policy = policy;
  return make_router(system, std::move(options));
}

void add_worker(const caf::actor& handle, const caf::actor& worker, double weight, std::string_view name) {
  BULWARK_INVARIANT(worker && worker != handle);
  hub_of(handle).add(worker, weight, name);
}

void remove_worker(const caf::actor& handle, const caf::actor& worker) { hub_of(handle).remove(worker); }

bool awaits_answers(const caf::actor& handle, const caf::actor& worker) {
  return hub_of(handle).awaits_answers(worker);
}

void drain_worker(const caf::actor& handle, const caf::actor& worker, bool on) {
  hub_of(handle).drain(worker, on);
}

void report_load(const caf::actor& handle, const caf::actor& worker, std::int64_t load) {
  hub_of(handle).report(worker, load);
}

void set_preference(const caf::actor& handle, const caf::actor& worker, double factor) {
  hub_of(handle).prefer(worker, factor);
}

void set_policy(const caf::actor& handle, const routing_policy& policy) {
  hub_of(handle).choose_by(make_chooser(policy), policy.kind);
}

void set_policy(const caf::actor& handle, any_chooser chooser) {
  hub_of(handle).choose_by(std::move(chooser), std::nullopt);
}

std::vector<worker_load> worker_loads(const caf::actor& handle) { return hub_of(handle).loads(); }

router_counts counts_of(const caf::actor& handle) { return hub_of(handle).counts(); }

worker_watch watch_workers(const caf::actor& handle, worker_sink told) {
  BULWARK_INVARIANT(told != nullptr);
  return hub_of(handle).watch(std::move(told));
}

std::optional<routed> pick(const caf::actor& handle) { return hub_of(handle).lease(); }

caf::actor control_of(const caf::actor& handle) { return hub_of(handle).control(); }

delivery_id delivery_of(caf::local_actor& self) {
  const auto& element = *self.current_mailbox_element();
  if (!element.mid.is_request()) return {};
  auto* service =
      element.sender ? nullptr : dynamic_cast<service_actor*>(&self);  // a promise takes the sender
  const auto& sender = service ? service->handler_watch().present_asker().who : element.sender;
  auto name = name_from_afar(sender, element.mid);
  return name ? std::move(*name) : id_of_request(sender, element.mid);
}

std::string to_string(const router_counts& counts) {
  std::ostringstream text;
  text << "submitted " << counts.submitted << ", done " << counts.done << ", rejected " << counts.rejected
       << ", failed " << counts.failed << ", redelivered " << counts.redelivered << ", in flight "
       << counts.in_flight << ", waiting " << counts.waiting;
  return text.str();
}

std::ostream& operator<<(std::ostream& out, const router_counts& counts) { return out << to_string(counts); }

const char* to_string(worker_event_kind kind) noexcept {
  switch (kind) {
    case worker_event_kind::joined: return "joined";
    case worker_event_kind::left: return "left";
    case worker_event_kind::drained: return "drained";
    case worker_event_kind::undrained: return "undrained";
    case worker_event_kind::ejected: return "ejected";
    case worker_event_kind::readmitted: return "readmitted";
  }
  return "unknown";
}

std::string to_string(const worker_event& event) {
  return "worker " + std::to_string(event.number) + " (actor " + std::to_string(event.worker.id()) + ") " +
         to_string(event.kind);
}

std::ostream& operator<<(std::ostream& out, const worker_event& event) { return out << to_string(event); }

}  // namespace bulwark
