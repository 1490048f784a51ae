// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/relay.hpp"

#include <utility>

#include "bulwark/actors/proxy_actor.hpp"
#include "runtime/elements.hpp"

namespace bulwark {

namespace {

class relay final : public proxy_actor {
 public:
  relay(caf::actor_config& config, std::function<void(letter)> callback)
      : proxy_actor{config}, callback_{std::move(callback)} {}

  using proxy_actor::enqueue;

  void enqueue(caf::mailbox_element_ptr element, actor_host) override {
    if (element->mid.is_response()) name_loss_plainly(*element);
    callback_({std::move(element->sender), element->mid, take_content(*element)});
  }

  const char* name() const override { return "bulwark.relay"; }

 private:
  const std::function<void(letter)> callback_;
};

}  // namespace

caf::actor make_relay(caf::actor_system& system, std::function<void(letter)> callback) {
  return make_proxy<relay>(system, std::move(callback));
}

void post_letter(const caf::actor& receiver, letter message) {
  hand_on(receiver, new_element(std::move(message.sender), message.id, std::move(message.content)), nullptr);
}

void answer_letter(const letter& message, caf::message response) {
  if (message.sender && message.id.is_request())
    hand_on(message.sender, new_element(nullptr, message.id.response_id(), std::move(response)), nullptr);
}

}  // namespace bulwark
