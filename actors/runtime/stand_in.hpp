// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <caf/default_attachable.hpp>
#include <cstddef>
#include <memory>
#include <utility>

#include "bulwark/actors/proxy_actor.hpp"

namespace bulwark {

/// A proxy in the place of an actor that waits for one answer. Whoever monitors it or links to it watches
/// that actor.
class stand_in : public proxy_actor {
 public:
  [[nodiscard]] const caf::strong_actor_ptr& original() const { return original_; }

#if CAF_MAJOR_VERSION == 0

  void attach(caf::attachable_ptr what) override {
    if (is_watch(*what))
      original_->get()->attach(std::move(what));
    else
      proxy_actor::attach(std::move(what));
  }
  std::size_t detach(const caf::attachable::token& what) override {
    return original_->get()->detach(what) + proxy_actor::detach(what);
  }

  /// Once, when it was made.
  void follow_original() {}

 protected:
  /// CAF keeps an actor that other nodes know until it ends, and this one may have been passed on to some.
  void has_answered(actor_host host) { cleanup({}, host); }
  void on_unreachable() override { end({}); }

#else

  /// Nobody is told when it is watched. So it ends with the original, or else leaves its watchers to that.
  void follow_original() { original_->get()->attach(std::make_unique<end_with_original>(address())); }

 protected:
  void has_answered(actor_host) { home_system().registry().erase(id()); }

  void on_unreachable() override {
    original_->get()->detach({caf::attachable::token::anonymous, ctrl()});
    auto next = exclusive_critical_section([this] { return std::move(attachables_head_); });
    while (auto one = std::move(next)) {
      next = std::move(one->next);
      (is_watch(*one) ? original_->get() : this)->attach(std::move(one));
    }
    end({});
  }

 private:
  class end_with_original final : public caf::attachable {
   public:
    explicit end_with_original(caf::actor_addr whom) : whom_{std::move(whom)} {}
    void actor_exited(const caf::error& reason, caf::scheduler* host) override {
      if (const auto held = caf::actor_cast<caf::actor>(whom_)) held->cleanup(caf::error{reason}, host);
    }
    bool matches(const token& what) override {
      return what.ptr == caf::actor_cast<caf::actor_control_block*>(whom_);
    }

   private:
    caf::actor_addr whom_;
  };

#endif

 protected:
  stand_in(caf::actor_config& config, caf::strong_actor_ptr original)
      : proxy_actor{config}, original_{std::move(original)} {}

 private:
  static bool is_watch(const caf::attachable& what) {
    return dynamic_cast<const caf::default_attachable*>(&what) != nullptr;
  }

  const caf::strong_actor_ptr original_;
};

}  // namespace bulwark
