// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/relay.hpp"

#include <utility>

#include "bulwark/actors/proxy_actor.hpp"
#include "runtime/elements.hpp"

namespace bulwark {

namespace {

class relay final : public proxy_actor {
 public:
  relay(caf::actor_config& config, std::function<void(letter)> take)
      : proxy_actor{config}, take_{std::move(take)} {}

  using proxy_actor::enqueue;

  void enqueue(caf::mailbox_element_ptr element, actor_host) override {
    if (element->mid.is_response()) name_loss_plainly(*element);
    take_({std::move(element->sender), element->mid, take_content(*element)});
  }

  const char* name() const override { return "bulwark.relay"; }

 private:
  const std::function<void(letter)> take_;
};

}  // namespace

caf::actor make_relay(caf::actor_system& system, std::function<void(letter)> take) {
  return make_proxy<relay>(system, std::move(take));
}

void post_letter(const caf::actor& to, letter what) {
  hand_on(to, new_element(std::move(what.sender), what.id, std::move(what.content)), nullptr);
}

void answer_letter(const letter& what, caf::message with) {
  if (what.sender && what.id.is_request())
    hand_on(what.sender, new_element(nullptr, what.id.response_id(), std::move(with)), nullptr);
}

}  // namespace bulwark
