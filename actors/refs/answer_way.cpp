// SPDX-License-Identifier: BSD-3-Clause
#include "answer_way.hpp"

#include <caf/all.hpp>
#include <caf/default_attachable.hpp>
#include <cstddef>
#include <utility>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/proxy_actor.hpp"
#include "runtime/message_types.hpp"

namespace bulwark {

namespace {

/// Stands in for who asked, for one answer. Whoever watches it watches that one.
class answer_way final : public proxy_actor {
 public:
  answer_way(caf::actor_config& config, caf::strong_actor_ptr asker)
      : proxy_actor{config}, asker_{std::move(asker)} {}

  using proxy_actor::enqueue;

  void enqueue(caf::mailbox_element_ptr element, caf::execution_unit* host) override {
    const bool is_answer = element->mid.is_response();
    if (const auto* type = find_unregistered(home_system(), std::as_const(*element).content())) {
      auto problem = unregistered_error(*type);
      complain(type->name(), "an answer to another node was not sent: " + error_text(problem));
      if (!is_answer) return refuse(*element, std::move(problem));
      element = caf::make_mailbox_element(std::move(element->sender), element->mid, {}, std::move(problem));
    }
    asker_->enqueue(std::move(element), host);
    // CAF keeps an actor that other nodes know until it ends, and this one may have been passed on to some.
    if (is_answer) cleanup({}, host);
  }

  void attach(caf::attachable_ptr what) override {
    const bool is_watch = dynamic_cast<caf::default_attachable*>(what.get()) != nullptr;
    if (is_watch)
      asker_->get()->attach(std::move(what));
    else
      proxy_actor::attach(std::move(what));
  }
  std::size_t detach(const caf::attachable::token& what) override {
    return asker_->get()->detach(what) + proxy_actor::detach(what);
  }

  const char* name() const override { return "bulwark.answer_way"; }

  void on_unreachable() override { end({}); }

 private:
  const caf::strong_actor_ptr asker_;
};

}  // namespace

void watch_answer(caf::actor_system& system, caf::mailbox_element& request) {
  if (!request.mid.is_request() || !request.sender || request.sender->node() == system.node()) return;
  request.sender =
      caf::actor_cast<caf::strong_actor_ptr>(make_proxy<answer_way>(system, std::move(request.sender)));
}

}  // namespace bulwark
