// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>
#include <utility>

namespace bulwark {

/// A message around another one: says the same to the same, and knows more about it.
class wrapped_element : public caf::mailbox_element {
 public:
  caf::type_erased_tuple& content() override { return inner_->content(); }
  const caf::type_erased_tuple& content() const override { return std::as_const(*inner_).content(); }
  caf::message move_content_to_message() override { return inner_->move_content_to_message(); }
  caf::message copy_content_to_message() const override { return inner_->copy_content_to_message(); }

 protected:
  explicit wrapped_element(caf::mailbox_element_ptr inner)
      : caf::mailbox_element{std::move(inner->sender), inner->mid, std::move(inner->stages)},
        inner_{std::move(inner)} {}

  caf::mailbox_element_ptr inner_;
};

}  // namespace bulwark
