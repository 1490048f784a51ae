// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/child_end.hpp"

#include <caf/all.hpp>
#include <caf/attachable.hpp>
#include <memory>
#include <typeinfo>
#include <utility>

#include "bulwark/actors/compat.hpp"

namespace bulwark {

namespace {

#if CAF_MAJOR_VERSION == 0

/// A down_msg in one allocation, known by its type.
class end_element final : public caf::mailbox_element,
                          public caf::detail::tuple_vals_impl<caf::type_erased_tuple, caf::down_msg> {
 public:
  end_element(caf::strong_actor_ptr child, caf::down_msg what)
      : mailbox_element{std::move(child), caf::make_message_id(), {}}, tuple_vals_impl{std::move(what)} {}
  [[gnu::hot]] ~end_element() override = default;

  caf::type_erased_tuple& content() override { return *this; }
  [[nodiscard]] const caf::type_erased_tuple& content() const override { return *this; }
  caf::message move_content_to_message() override { return copy_content_to_message(); }
  [[nodiscard]] caf::message copy_content_to_message() const override { return caf::make_message(down()); }

  [[nodiscard]] const caf::down_msg& down() const noexcept { return std::get<0>(data()); }
};

caf::mailbox_element_ptr telling_end(caf::strong_actor_ptr child, caf::down_msg what) {
  return caf::mailbox_element_ptr{new end_element{std::move(child), std::move(what)}};
}

const caf::down_msg* told_end(const caf::mailbox_element& element) noexcept {
  // By address, as the class is final and ours: `==` would compare the names for every other message.
  return &typeid(element) == &typeid(end_element) ? &static_cast<const end_element&>(element).down()
                                                  : nullptr;
}

#else

/// A down_msg that is known by its id, which says that it was answered.
caf::mailbox_element_ptr telling_end(caf::strong_actor_ptr child, caf::down_msg what) {
  return caf::make_mailbox_element(std::move(child),
                                   caf::message_id{caf::message_id::answered_flag_mask}.with_category(
                                       caf::message_id::normal_message_category),
                                   std::move(what));
}

const caf::down_msg* told_end(const caf::mailbox_element& element) noexcept {
  const bool is_end = element.mid.is_answered() && element.payload.match_elements<caf::down_msg>();
  return is_end ? &element.payload.get_as<caf::down_msg>(0) : nullptr;
}

#endif

class end_watch final : public caf::attachable {
 public:
  end_watch(caf::actor_addr child, caf::actor_addr supervisor)
      : child_{std::move(child)}, supervisor_{std::move(supervisor)} {}
  [[gnu::hot]] ~end_watch() override = default;

  [[gnu::hot]] void actor_exited(const caf::error& reason, detail::host_of_caf* host) override {
    const auto supervisor = caf::actor_cast<caf::strong_actor_ptr>(supervisor_);
    if (!supervisor) return;
    const bool was_gone = reason == caf::exit_reason::unknown && child_.node() != supervisor->node();
    auto sender = caf::actor_cast<caf::strong_actor_ptr>(child_);
    caf::down_msg down{std::move(child_),
                       was_gone ? caf::make_error(caf::exit_reason::remote_link_unreachable) : reason};
    supervisor->get()->enqueue(telling_end(std::move(sender), std::move(down)), host);
  }

 private:
  caf::actor_addr child_;
  const caf::actor_addr supervisor_;
};

}  // namespace

[[gnu::hot]] void watch_end(const caf::actor& child, caf::actor_addr supervisor) {
  child->attach(std::make_unique<end_watch>(child.address(), std::move(supervisor)));
}

[[gnu::hot]] const caf::down_msg* end_told_by(const caf::mailbox_element& element) noexcept {
  return told_end(element);
}

}  // namespace bulwark
