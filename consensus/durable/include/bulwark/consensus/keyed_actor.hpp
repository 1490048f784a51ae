// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/allowed_unsafe_message_type.hpp>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "bulwark/actors/packed.hpp"
#include "bulwark/actors/service_actor.hpp"
#include "bulwark/consensus/core/key_table.hpp"
#include "bulwark/consensus/key_items.hpp"
#include "bulwark/consensus/outbox.hpp"
#include "bulwark/supervision/distributed_child.hpp"

namespace bulwark {

namespace consensus {
class lease_watchdog;
}

/// A keyed actor receives this message when a reminder that it set with remind() is due.
struct reminder {
  std::string name;
};

/// Holds the arguments with which a host starts the actor of a key.
struct key_start {
  std::string key;
  std::uint64_t token = 0;
  packed state;
  permit_ptr permit;
  std::shared_ptr<consensus::lease_watchdog> watchdog;  ///< The watchdog may be null.
  caf::actor_addr host;
  caf::actor_addr requester{};  ///< The requests of the host come from this address.
  caf::actor table{};           ///< It has the items of the key's collections.
  std::map<std::string, std::int64_t> last_positions{};
};

/// The part of keyed_actor that does not depend on the type of the state.
class keyed_actor_base : public service_actor {
 public:
  ~keyed_actor_base() override;

  /// Returns the key that this actor serves.
  [[nodiscard]] const std::string& key() const noexcept { return start_.key; }
  /// Returns a fencing token that increases whenever the key moves. Pass it to external systems, so that they
  /// can reject writes with a lower token.
  [[nodiscard]] std::uint64_t token() const noexcept { return start_.token; }

  /// Sets a durable timer. The key receives `reminder{name}` after the delay or slightly later, on whichever
  /// node hosts it then, and its actor is started if necessary. An existing reminder of the same name is
  /// replaced. Like the state, the reminder is saved with the reply to the current message. Throws
  /// std::invalid_argument if `name` is empty.
  /// The delay may have any unit. A longer one than about 292 years counts as that long.
  void remind(std::string name, saturating_duration after);
  /// Cancels the reminder with this name, if there is one.
  void forget_reminder(std::string name);

  /// Deletes the key with its reminders, collections and files, and resets kept() to the default state.
  /// Unlike `kept() = {}`, this leaves no marker, so the key follows the defaults of later releases.
  void erase();

  /// Returns one of the key's ordered collections. A retention is stored with the next write through the
  /// result, and stays until another replaces it.
  ///
  ///     self->items<reading>("readings", {.age_max = 24h}).append(value);
  template <class T>
  [[nodiscard]] key_items<T> items(std::string name) {
    return {*this, std::move(name), std::nullopt};
  }
  template <class T>
  [[nodiscard]] key_items<T> items(std::string name, const item_retention& retention) {
    return {*this, std::move(name), retention};
  }
  /// Erases one of the key's files, if and only if the current message's changes are saved.
  void erase_file(const std::string& name);

  /// Sends a message to another key if and only if the current message's changes are saved. The receiver
  /// handles it exactly once, after this key's earlier messages to it. Its answer is discarded.
  template <class Message>
  void send_when_saved(const caf::actor& receiver, const Message& message) {
    add_to_outbox(detail::outgoing_message(receiver, detail::message_for_outbox(message)));
  }
  /// Submits a job if and only if the current message's changes are saved. The job cannot be recurring.
  template <class Job>
  void submit_when_saved(const std::string& id, const Job& job, const submit_options& options = {}) {
    add_to_outbox(detail::outgoing_job(home_system(), id, detail::job_kind_name<Job>(), pack(job), options));
  }

  /// Publishes a message if and only if the current message's changes are saved, even if this node then
  /// fails. See docs/topics.md.
  template <class Message>
  void publish_when_saved(const std::string& topic_name, const Message& message) {
    add_to_outbox(
        detail::outgoing_publication(home_system(), topic_name, detail::message_for_outbox(message)));
  }

  /// These three are for bulwark's own keyed services; see key_extension.
  void add_to_outbox(consensus::keys::outgoing entry);
  void set_alarm(consensus::keys::alarm changed) { alarms_.push_back(std::move(changed)); }
  void set_label(std::string label, duration retention);

  const char* name() const override { return "bulwark.keyed"; }

  caf::invoke_message_result consume(caf::mailbox_element& element) override;
  using service_actor::resume;
  caf::resumable::resume_result resume(actor_host host, std::size_t throughput) override;

 protected:
  keyed_actor_base(caf::actor_config& config, key_start start);

  bool takes(caf::mailbox_element& element) override;
  /// Returns whether the node still holds its lease. If it does not, the actor exits.
  [[nodiscard]] bool may_work();

  /// Moves the saved state out, so call it only once. Its `form` is empty if the key has no saved state.
  [[nodiscard]] packed take_saved_state() { return std::exchange(start_.state, {}); }
  [[nodiscard]] virtual packed state_to_save() const = 0;
  virtual void reset_state() {}
  /// Throws schema_error.
  virtual void replace_state(const packed& /*state*/) {}

 private:
  friend class key_items_base;

  void report_turn(caf::message answer);
  void import_state(const caf::mailbox_element& element);
  [[nodiscard]] consensus::keys::collection_edit& edit_of(consensus::keys::collection_kind kind,
                                                          const std::string& name);

  key_start start_;
  std::uint64_t turn_ = 0;  ///< The ID of the host's last request.
  /// The reminders that were changed since the last reply. A due time of 0 cancels a reminder.
  std::vector<consensus::keys::alarm> alarms_;
  std::vector<consensus::keys::outgoing> outbox_;
  std::optional<std::pair<std::string, std::int64_t>> label_and_retention_;
  std::vector<consensus::keys::collection_edit> edits_;
  bool is_replaced_ = false;  ///< The state was imported since the last reply.
  bool is_erased_ = false;    ///< erase() was called since the last reply.
  bool lacks_lease_ = false;  ///< The current call of resume() began without the lease.
};

namespace detail {
using keyed_behaviour = shared_function<caf::behavior(keyed_actor_base*)>;
}

/// The actor for one key of a keyed service. It handles one message at a time, and receives the next only
/// after it has answered the previous one. A reply is sent once a majority has saved kept(). If the actor
/// stops or crashes, its successor starts with the state as of the last reply.
template <class State>
class keyed_actor : public keyed_actor_base {
 public:
  using behaviour = std::function<caf::behavior(keyed_actor*)>;

  /// keyed_service() calls the constructors.
  keyed_actor(caf::actor_config& config, key_start start, detail::keyed_behaviour factory)
      : keyed_actor_base{config, std::move(start)}, factory_{std::move(factory)} {}
  keyed_actor(caf::actor_config& config, key_start start, std::shared_ptr<const behaviour> factory)
      : keyed_actor{config, std::move(start), detail::keyed_behaviour::of([factory](keyed_actor_base* self) {
                      return (*factory)(static_cast<keyed_actor*>(self));
                    })} {}

  /// Returns the key's durable state, which is saved with each reply. A state that equals `State{}` is not
  /// stored.
  [[nodiscard]] State& kept() noexcept { return state_; }

  caf::behavior make_behavior() override {
    if (!may_work()) return {};
    if (const auto saved = take_saved_state(); !saved.form.empty()) state_ = unpack<State>(saved);
    return factory_(this);
  }

 private:
  [[nodiscard]] packed state_to_save() const override {
    static const auto default_state = pack(State{});
    auto current = pack(state_);
    if (current == default_state) return {};
    return current;
  }

  void reset_state() override { state_ = State{}; }
  void replace_state(const packed& state) override { state_ = unpack<State>(state); }

  const detail::keyed_behaviour factory_;
  State state_{};
};

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::reminder)
