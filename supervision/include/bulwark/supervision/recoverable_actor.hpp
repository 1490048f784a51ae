// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <stdexcept>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "bulwark/actors/object_bytes.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/supervision/recovery.hpp"

namespace bulwark {

/// What recoverable_actor is for every state.
class recoverable_base : public service_actor {
 public:
  recoverable_base(caf::actor_config& config, recovery_ptr points);

  caf::invoke_message_result consume(caf::mailbox_element& element) override;
  bool cleanup(caf::error&& reason, actor_host host) override;

  /// Has the state saved, whatever the rules say, once the message at hand is done with. One that fails
  /// leaves no trace in a point.
  void save() { save_wanted_ = true; }

 protected:
  /// Gives the newest state that load_state() takes.
  void restore();

  bool takes(caf::mailbox_element& element) override;

 private:
  virtual std::string save_state() = 0;
  virtual caf::error load_state(const std::string& saved) = 0;
  /// How save_state() lays the state out, see object_form; empty: that is nobody's business.
  [[nodiscard]] virtual std::string_view state_form() const { return {}; }
  /// As load_state(), of a state that was saved with a form. `note`: what people should know of it.
  virtual caf::error load_state_as(const std::string& saved, const std::string& form, std::string& note);
  void remind();
  void save_now();

  recovery_ptr points_;
  std::uint64_t incarnation_ = 0;
  bool save_wanted_ = false;
  bool reminded_ = false;
  bool ended_ = false;
};

/// An actor whose `state` survives it. It is restored before make_behavior() is called, and saved by the
/// rules of the recovery: after a number of messages, after some time, on save(), and when the actor ends
/// in an orderly way. `State` has CAF's `inspect` and a default constructor, which makes a fresh one.
///
///     class tally : public recoverable_actor<tally_state> {
///      public:
///       using recoverable_actor::recoverable_actor;
///       caf::behavior make_behavior() override {
///         return {[this](add_atom, int n) { return state.sum += n; }};
///       }
///     };
///     auto points = make_recovery({.rules = {.every_messages = 100}});
///     tally_child.recovery = points;
///     tally_child.start = [points](auto& system, auto&) { return system.template spawn<tally>(points); };
///
/// A crash loses what happened since the last point, the message that crashed it included. So a point is for
/// state that can be made again, or that may be a little old; what must not be lost belongs into a
/// replicated service.
template <class State>
class recoverable_actor : public recoverable_base {
 public:
  recoverable_actor(caf::actor_config& config, recovery_ptr points)
      : recoverable_base{config, std::move(points)} {
    restore();
  }

 protected:
  State state{};

 private:
  std::string save_state() override {
    std::string bytes;
    if (!write_as(bytes, state, nullptr, &this->system()))
      throw std::runtime_error{"the state cannot be saved: its inspect reports an error"};
    return bytes;
  }

  caf::error load_state(const std::string& saved) override {
    if (read_unmarked(saved, state, &this->system())) return {};
    return caf::make_error(caf::sec::runtime_error,
                           std::string{"it was not written by this or an earlier release"});
  }

  [[nodiscard]] std::string_view state_form() const override { return form_of<State>()->schema(); }

  caf::error load_state_as(const std::string& saved, const std::string& form, std::string& note) override {
    const auto as = object_form::parse(form);
    if (as)
      if (const auto conflict = find_incompatibility(as->root(), form_of<State>()->root()); !conflict.empty())
        return caf::make_error(caf::sec::runtime_error,
                               "fields have changed, not only been added: " + conflict);
    State read{};
    const auto how = as ? read_as(saved, read, &as->root(), &this->system()) : reading::failed;
    if (how == reading::failed)
      return caf::make_error(caf::sec::runtime_error,
                             std::string{"fields have changed, not only been added"});
    if (how == reading::with_losses) note = ", without fields that this program does not know";
    state = std::move(read);
    return {};
  }
};

}  // namespace bulwark
