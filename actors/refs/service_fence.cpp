// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/service_fence.hpp"

#include <caf/all.hpp>
#include <mutex>
#include <utility>

#include "answer_way.hpp"
#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/proxy_actor.hpp"
#include "bulwark/actors/router_messages.hpp"
#include "routing/named_delivery.hpp"

namespace bulwark {

namespace {

bool begins_with_name(const caf::type_erased_tuple& content) {
  return !content.empty() && content.match_element<delivery_name>(0);
}

/// The content is the name, followed by what the router was given.
caf::mailbox_element_ptr with_name_apart(caf::mailbox_element& element) {
  auto content = element.move_content_to_message();
  const auto& name = content.get_as<delivery_name>(0);
  return caf::mailbox_element_ptr{
      new named_delivery{caf::make_mailbox_element(std::move(element.sender), element.mid,
                                                   std::move(element.stages), content.drop(1)),
                         {name.router, name.number}}};
}

class service_fence final : public proxy_actor {
 public:
  service_fence(caf::actor_config& config, caf::actor service)
      : proxy_actor{config}, service_{std::move(service)} {}

  using proxy_actor::enqueue;

  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* host) override {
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
    if (element->mid.is_request() && begins_with_name(std::as_const(*element).content()))
      element = with_name_apart(*element);
    watch_answer(home_system(), *element);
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
