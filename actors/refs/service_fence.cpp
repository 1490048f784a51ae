// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/service_fence.hpp"

#include <caf/all.hpp>
#include <mutex>
#include <optional>
#include <utility>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/proxy_actor.hpp"
#include "bulwark/actors/router_messages.hpp"
#include "reply_route.hpp"
#include "runtime/elements.hpp"
#include "schema_conversion.hpp"
#include "trace_header.hpp"

namespace bulwark {

namespace {

/// Where the content is a name, followed by what the router was given: leaves only that.
std::optional<delivery_id> take_name(caf::mailbox_element_ptr& element) {
  if (!element->mid.is_request() || !begins_with<delivery_name>(std::as_const(*element).content()))
    return std::nullopt;
  const auto content = take_content(*element);
  element = with_content(*element, without_first(content));
  const auto& name = content.get_as<delivery_name>(0);
  return delivery_id{name.router, name.number};
}

request_tracing::trace_context take_trace(caf::mailbox_element_ptr& element) {
  if (!begins_with<request_tracing::trace_context>(std::as_const(*element).content())) return {};
  const auto content = take_content(*element);
  element = with_content(*element, without_first(content));
  return content.get_as<request_tracing::trace_context>(0);
}

class service_fence final : public proxy_actor {
 public:
  service_fence(caf::actor_config& config, caf::actor service)
      : proxy_actor{config}, service_{std::move(service)} {}

  using proxy_actor::enqueue;

  void enqueue(caf::mailbox_element_ptr element, actor_host host) override {
    caf::actor to;
    caf::error refusal;
    {
      const std::lock_guard guard{mutex_};
      to = service_;
      if (!to) {
        if (element->content().match_elements<caf::exit_msg>()) return;  // for what it is fenced off from
        ++refused_;
        refusal =
            ended_ ? caf::make_error(caf::sec::request_receiver_down) : caf::error{service_error::fenced};
      }
    }
    // In its own name, so that it is not taken for an error that the service passes on from somebody else.
    if (!to) return refuse(*element, std::move(refusal), caf::strong_actor_ptr{ctrl()});
    const auto trace = take_trace(element);
    const bool has_schemas = begins_with<schemas_attached>(std::as_const(*element).content());
    if (has_schemas) {
      try {
        auto content = resolve_schemas(home_system(), without_first(take_content(*element)));
        element = with_content(*element, std::move(content));
      } catch (const schema_error& cause) {
        return refuse(*element, reject_message(cause));
      }
    }
    auto name = take_name(element);
    watch_answer(home_system(), *element, std::move(name), has_schemas, trace);
    to->enqueue(std::move(element), host);
  }

  const char* name() const override { return "bulwark.service_fence"; }

  void rise() { leave(false); }

  void let_go() override { leave(true); }

  /// What it stands before has ended. Fenced off it has let go of that, and goes on refusing.
  void target_ended(caf::error reason) {
    {
      const std::lock_guard guard{mutex_};
      if (!service_) return;
    }
    end(std::move(reason));
  }

  [[nodiscard]] std::uint64_t refused() const {
    const std::lock_guard guard{mutex_};
    return refused_;
  }

 private:
  void leave(bool for_good) {
    caf::actor last;  // released after the lock: it may be the last handle, and its end may run code
    const std::lock_guard guard{mutex_};
    ended_ = ended_ || for_good;
    last = std::exchange(service_, {});
  }

  mutable std::mutex mutex_;
  caf::actor service_;  ///< null unless open
  bool ended_ = false;
  std::uint64_t refused_ = 0;
};

service_fence& fence_behind(const caf::actor& handle) { return proxy_behind<service_fence>(handle); }

}  // namespace

caf::actor make_service_fence(caf::actor_system& system, const caf::actor& service) {
  return make_proxy_for<service_fence>(system, service);
}

void fence_off(const caf::actor& fence) { fence_behind(fence).rise(); }

void end_fence(const caf::actor& fence) {
  fence_behind(fence).end(caf::make_error(caf::exit_reason::unreachable));
}

std::uint64_t refused_by(const caf::actor& fence) { return fence_behind(fence).refused(); }

}  // namespace bulwark
