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

/// Holds a down_msg in a single allocation. The element is recognized by its type.
class down_element final : public caf::mailbox_element,
                           public caf::detail::tuple_vals_impl<caf::type_erased_tuple, caf::down_msg> {
 public:
  down_element(caf::strong_actor_ptr child, caf::down_msg notification)
      : mailbox_element{std::move(child), caf::make_message_id(), {}},
        tuple_vals_impl{std::move(notification)} {}
  [[gnu::hot]] ~down_element() override = default;

  caf::type_erased_tuple& content() override { return *this; }
  [[nodiscard]] const caf::type_erased_tuple& content() const override { return *this; }
  caf::message move_content_to_message() override { return copy_content_to_message(); }
  [[nodiscard]] caf::message copy_content_to_message() const override { return caf::make_message(down()); }

  [[nodiscard]] const caf::down_msg& down() const noexcept { return std::get<0>(data()); }
};

caf::mailbox_element_ptr make_down_element(caf::strong_actor_ptr child, caf::down_msg notification) {
  return caf::mailbox_element_ptr{new down_element{std::move(child), std::move(notification)}};
}

const caf::down_msg* down_message_in(const caf::mailbox_element& element) noexcept {
  // Comparing addresses is safe for our own final class. `==` would compare type names for all other
  // messages.
  return &typeid(element) == &typeid(down_element) ? &static_cast<const down_element&>(element).down()
                                                   : nullptr;
}

#else

/// Creates a down_msg that is recognized by the "answered" flag in its message id.
caf::mailbox_element_ptr make_down_element(caf::strong_actor_ptr child, caf::down_msg notification) {
  return caf::make_mailbox_element(std::move(child),
                                   caf::message_id{caf::message_id::answered_flag_mask}.with_category(
                                       caf::message_id::normal_message_category),
                                   std::move(notification));
}

const caf::down_msg* down_message_in(const caf::mailbox_element& element) noexcept {
  const bool is_end = element.mid.is_answered() && element.payload.match_elements<caf::down_msg>();
  return is_end ? &element.payload.get_as<caf::down_msg>(0) : nullptr;
}

#endif

class exit_monitor final : public caf::attachable {
 public:
  exit_monitor(caf::actor_addr child, caf::actor_addr supervisor)
      : child_{std::move(child)}, supervisor_{std::move(supervisor)} {}
  [[gnu::hot]] ~exit_monitor() override = default;

  [[gnu::hot]] void actor_exited(const caf::error& reason, detail::host_of_caf* host) override {
    const auto supervisor = caf::actor_cast<caf::strong_actor_ptr>(supervisor_);
    if (!supervisor) return;
    const bool was_unreachable = reason == caf::exit_reason::unknown && child_.node() != supervisor->node();
    auto sender = caf::actor_cast<caf::strong_actor_ptr>(child_);
    caf::down_msg down{std::move(child_),
                       was_unreachable ? caf::make_error(caf::exit_reason::remote_link_unreachable) : reason};
    supervisor->get()->enqueue(make_down_element(std::move(sender), std::move(down)), host);
  }

 private:
  caf::actor_addr child_;
  const caf::actor_addr supervisor_;
};

}  // namespace

[[gnu::hot]] void watch_end(const caf::actor& child, caf::actor_addr supervisor) {
  child->attach(std::make_unique<exit_monitor>(child.address(), std::move(supervisor)));
}

[[gnu::hot]] const caf::down_msg* end_told_by(const caf::mailbox_element& element) noexcept {
  return down_message_in(element);
}

}  // namespace bulwark
