// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <caf/default_attachable.hpp>
#include <cstddef>
#include <memory>
#include <utility>

#include "bulwark/actors/proxy_actor.hpp"

namespace bulwark {

/// A proxy for an actor that waits for one answer. Monitors and links on the proxy apply to that actor.
class stand_in : public proxy_actor {
 public:
  [[nodiscard]] const caf::strong_actor_ptr& original() const { return original_; }

#if CAF_MAJOR_VERSION == 0

  void attach(caf::attachable_ptr attachment) override {
    if (is_monitor_or_link(*attachment))
      original_->get()->attach(std::move(attachment));
    else
      proxy_actor::attach(std::move(attachment));
  }
  std::size_t detach(const caf::attachable::token& key) override {
    return original_->get()->detach(key) + proxy_actor::detach(key);
  }

  /// Call this once, after construction.
  void follow_original() {}

 protected:
  /// CAF keeps an actor that other nodes know alive until it exits, and this proxy may have been sent to
  /// other nodes.
  void has_answered(actor_host host) { cleanup({}, host); }
  void on_unreachable() override { end({}); }

#else

  /// CAF 1 has no hook for new monitors. The proxy therefore exits with the original actor, or transfers its
  /// monitors to that actor if the proxy is released first.
  void follow_original() { original_->get()->attach(std::make_unique<exit_forwarder>(address())); }

 protected:
  void has_answered(actor_host) { home_system().registry().erase(id()); }

  void on_unreachable() override {
    original_->get()->detach({caf::attachable::token::anonymous, ctrl()});
    auto next = exclusive_critical_section([this] { return std::move(attachables_head_); });
    while (auto attachment = std::move(next)) {
      next = std::move(attachment->next);
      auto* const owner = is_monitor_or_link(*attachment) ? original_->get() : this;
      owner->attach(std::move(attachment));
    }
    end({});
  }

 private:
  class exit_forwarder final : public caf::attachable {
   public:
    explicit exit_forwarder(caf::actor_addr proxy) : proxy_{std::move(proxy)} {}
    void actor_exited(const caf::error& reason, caf::scheduler* host) override {
      if (const auto strong = caf::actor_cast<caf::actor>(proxy_)) strong->cleanup(caf::error{reason}, host);
    }
    bool matches(const token& key) override {
      return key.ptr == caf::actor_cast<caf::actor_control_block*>(proxy_);
    }

   private:
    caf::actor_addr proxy_;
  };

#endif

 protected:
  stand_in(caf::actor_config& config, caf::strong_actor_ptr original)
      : proxy_actor{config}, original_{std::move(original)} {}

 private:
  static bool is_monitor_or_link(const caf::attachable& attachment) {
    return dynamic_cast<const caf::default_attachable*>(&attachment) != nullptr;
  }

  const caf::strong_actor_ptr original_;
};

}  // namespace bulwark
