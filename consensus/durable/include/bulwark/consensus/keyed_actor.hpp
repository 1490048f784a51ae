// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/actors/packed.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/consensus/core/key_table.hpp"
#include "bulwark/supervision/distributed_child.hpp"

namespace bulwark {

namespace consensus {
class lease_watchdog;
}

/// What the actor of a key gets when the time of remind() has come.
struct reminder {
  std::string name;
};

/// What a host gives the actor of a key.
struct key_start {
  std::string key;
  std::uint64_t token = 0;
  packed state;
  permit_ptr permit;
  std::shared_ptr<consensus::lease_watchdog> watchdog;  ///< may be null
  caf::actor_addr host;
};

/// The part of keyed_actor that is the same for all states.
class keyed_actor_base : public service_actor {
 public:
  ~keyed_actor_base() override;

  [[nodiscard]] const std::string& key() const noexcept { return given_.key; }
  /// Higher whenever the key has moved. Goes along with what it changes elsewhere, for who refuses lower
  /// ones.
  [[nodiscard]] std::uint64_t token() const noexcept { return given_.token; }

  /// It gets `reminder{name}` after that time or a little later, wherever it is then, and is woken for it.
  /// Replaces one of that name, which is not empty. Like the state, this is saved with the answer to the
  /// present message.
  void remind(std::string name, duration after);
  void forget_reminder(std::string name);

  /// Deletes the key with its reminders: kept() becomes a new state. Unlike after `kept() = {}`, nothing of
  /// it stays, and it follows the defaults of later releases.
  void erase();

  const char* name() const override { return "bulwark.keyed"; }

  using service_actor::resume;
  caf::resumable::resume_result resume(actor_host host, std::size_t throughput) override;

 protected:
  keyed_actor_base(caf::actor_config& config, key_start given);

  bool takes(caf::mailbox_element& element) override;
  /// If it may not, it ends.
  [[nodiscard]] bool may_work();

  /// Once. Without a form if the key has none.
  [[nodiscard]] packed take_saved_state() { return std::exchange(given_.state, {}); }
  [[nodiscard]] virtual packed state_to_save() const = 0;
  virtual void reset_state() {}

 private:
  key_start given_;
  std::vector<consensus::keys::alarm> alarms_;  ///< set since the last answer; with time 0: forgotten
  bool is_erased_ = false;                      ///< since the last answer
  bool is_late_ = false;                        ///< its present turn on a thread began without the lease
};

/// The actor of one key of a keyed service. It gets one message at a time, each behind the answer to the one
/// before; an answer leaves once kept() is saved by a majority. If it ends, the next one begins with the
/// state as of the last answer.
template <class State>
class keyed_actor : public keyed_actor_base {
 public:
  using behaviour = std::function<caf::behavior(keyed_actor*)>;

  keyed_actor(caf::actor_config& config, key_start given, std::shared_ptr<const behaviour> begin)
      : keyed_actor_base{config, std::move(given)}, begin_{std::move(begin)} {}

  /// A key whose state equals a new State, and that has no reminder, is not stored.
  [[nodiscard]] State& kept() noexcept { return state_; }

  caf::behavior make_behavior() override {
    if (!may_work()) return {};
    if (const auto saved = take_saved_state(); !saved.form.empty()) state_ = unpack<State>(saved);
    return (*begin_)(this);
  }

 private:
  [[nodiscard]] packed state_to_save() const override {
    static const auto fresh = pack(State{});
    auto now = pack(state_);
    if (now == fresh) return {};
    return now;
  }

  void reset_state() override { state_ = State{}; }

  const std::shared_ptr<const behaviour> begin_;
  State state_{};
};

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::reminder)
