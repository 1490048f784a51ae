// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/mailbox_element.hpp>
#include <caf/message.hpp>
#include <string>
#include <utility>

#include "message_types.hpp"

namespace bulwark {

/// Stands around an answer while its actor handles it, and notices that no handler takes its type: only then
/// does CAF move the content out, to put it into the error `unexpected_response`.
class heard_answer final : public caf::mailbox_element {
 public:
  explicit heard_answer(caf::mailbox_element& inner)
      : caf::mailbox_element{std::move(inner.sender), inner.mid, std::move(inner.stages)}, inner_{inner} {}
  ~heard_answer() override {
    inner_.sender = std::move(sender);
    inner_.stages = std::move(stages);
  }

  caf::type_erased_tuple& content() override { return inner_.content(); }
  const caf::type_erased_tuple& content() const override { return std::as_const(inner_).content(); }
  caf::message move_content_to_message() override {
    unexpected_ = types_text(std::as_const(inner_).content());
    return inner_.move_content_to_message();
  }
  caf::message copy_content_to_message() const override { return inner_.copy_content_to_message(); }

  /// The types that nobody took; empty if all went well.
  [[nodiscard]] const std::string& unexpected() const noexcept { return unexpected_; }

 private:
  caf::mailbox_element& inner_;
  std::string unexpected_;
};

}  // namespace bulwark
