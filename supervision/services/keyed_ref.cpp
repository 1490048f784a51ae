// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/keyed_ref.hpp"

#include "bulwark/actors/proxy_actor.hpp"
#include "bulwark/supervision/ask_key.hpp"
#include "bulwark/supervision/keyed_letter.hpp"

namespace bulwark {

namespace {

class key_proxy final : public proxy_actor {
 public:
  key_proxy(caf::actor_config& config, keyed_target destination)
      : proxy_actor{config}, target{std::move(destination)} {
    if (const auto* host = actor_as<const proxy_actor>(target.host)) meter = host->meter.load();
  }

  using proxy_actor::enqueue;
  void enqueue(caf::mailbox_element_ptr element, actor_host) override {
    const letter message{std::move(element->sender), element->mid, take_content(*element)};
    // The sender and id are kept, so that a rejection along the way reaches the requester.
    post_letter(target.host,
                {message.sender, message.id, caf::make_message(keyed_letter{target.key, message})});
  }

  const char* name() const override { return "bulwark.key"; }

  const keyed_target target;
};

}  // namespace

caf::actor keyed_ref::operator[](std::string key) const {
  return make_proxy<key_proxy>(host_->home_system(), keyed_target{host_, std::move(key)});
}

const keyed_target* keyed_target_of(const caf::actor& handle) {
  const auto* proxy = actor_as<const key_proxy>(handle);
  return proxy ? &proxy->target : nullptr;
}

detail::untyped_task detail::untyped_ask_key(const keyed_ref& keys, std::string_view key, duration timeout,
                                             caf::message content, request_function send) {
  keyed_letter call{std::string{key}, {.content = std::move(content)}};
  return untyped_ask(keys.host(), timeout, caf::make_message(std::move(call)), send);
}

}  // namespace bulwark
