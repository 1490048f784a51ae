// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/all.hpp>
#include <map>
#include <memory>
#include <mutex>
#include <optional>
#include <string_view>
#include <vector>

#include "bulwark/actors/core/pending_table.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/core/routing_table.hpp"
#include "bulwark/actors/core/vain_attempts.hpp"
#include "bulwark/actors/core/waiting_line.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/request_context.hpp"
#include "bulwark/actors/router.hpp"
#include "runtime/elements.hpp"
#include "worker_news.hpp"
#include "worker_slot.hpp"

namespace bulwark {

/// So many attempts to deliver a message are told apart.
inline constexpr std::uint64_t attempts_apart = 16;

/// Who waits for the answer to a request, and how it asked. Empty for an asynchronous message.
struct requester {
  caf::strong_actor_ptr actor;
  caf::message_id mid;
  answer_stages stages;

  /// Passes an answer on, in the name of the worker.
  void answer(caf::mailbox_element_ptr response, actor_host host);
  /// `by`: whose answer that is; nobody's: a refusal.
  void fail(const caf::error& problem, const caf::strong_actor_ptr& by = nullptr);
};

/// How the router that sent this request names it; nothing if it came from none that delivers at least once.
[[nodiscard]] std::optional<delivery_id> named_by_router(const caf::mailbox_element& request);

/// A request that went to all workers, and what came back so far.
struct fan_out {
  requester whom;
  bool first_wins = false;
  std::size_t open = 0;  ///< answers to come
  bool answered = false;
  caf::error problem{};  ///< the first one; empty: none
};

/// What is in flight and finishes with an answer.
struct pending_answer {
  std::shared_ptr<worker_slot> slot;  ///< null while it waits for another worker
  requester whom;
  instant sent_at{};
  instant deadline{};
  std::uint64_t attempts = 1;
  std::uint64_t key = 0;
  caf::message kept{};                  ///< at least once: to be sent again
  vain_attempts vain{};                 ///< those before, likewise
  std::shared_ptr<fan_out> group{};     ///< of what goes to all: it is not sent again
  request_context_registration note{};  ///< what its asker has noted, under the number that it has here
};

/// A message without a worker: a new one, or one whose worker ended (`number` is that of its pending answer).
struct waiting_message {
  caf::mailbox_element_ptr element;
  std::uint64_t number = 0;
  std::uint64_t key = 0;
  message_rank rank = 1;
};

/// The state of a router, shared by its handle, its control actor and the messages on their way. Decides
/// under one lock, acts without it. Where any of the workers may be given a message without further ado,
/// senders choose one from a row of turnstiles, without the lock.
class router_hub final : public std::enable_shared_from_this<router_hub> {
 public:
  router_hub(caf::actor_system& system, router_options options);

  /// The handle; once, before anything else.
  void attach(caf::actor_addr self) {
    ticket_ = random_stream::at(options_.seed << 32 ^ self.id()) << 32;
    self_ = std::move(self);
  }
  /// Made when it is needed; empty if the router has ended.
  [[nodiscard]] caf::actor control();
  [[nodiscard]] const router_options& options() const noexcept { return options_; }

  // -- messages ---------------------------------------------------------------------------------
  void submit(caf::mailbox_element_ptr element, actor_host host);
  void answered(caf::mailbox_element_ptr response, actor_host host);
  /// Gives to workers what waits, as long as one has room.
  void pump();
  void tick();
  void judge(worker_id id, bool well);
  /// A class of workers did something of its own with a tallied message: that has failed.
  void kept_from(worker_slot& slot);
  /// No more messages; `lost`: nobody is left to take answers either.
  void close(bool lost);

  // -- workers ----------------------------------------------------------------------------------
  void add(const caf::actor& worker, double weight, std::string_view name = {});
  void remove(const caf::actor& worker);
  [[nodiscard]] bool awaits_answers(const caf::actor& worker) const;
  void drain(const caf::actor& worker, bool on);
  void report(const caf::actor& worker, std::int64_t load);
  void prefer(const caf::actor& worker, double factor);
  void choose_by(any_chooser chooser, std::optional<routing_kind> kind);
  [[nodiscard]] worker_watch watch(worker_sink told) { return news_.add(std::move(told)); }
  [[nodiscard]] std::optional<routed> lease();
  [[nodiscard]] std::vector<worker_load> loads() const;
  [[nodiscard]] router_counts counts() const;
  /// Of a request that is in flight; else nobody.
  [[nodiscard]] requester asker_of(std::uint64_t number);

 private:
  struct handoff {
    caf::actor to;  ///< empty if it is tallied
    caf::mailbox_element_ptr element;
    worker_slot* tallied = nullptr;  ///< the message is inside its turnstile
  };

  /// The lock, for whatever may change who gets messages.
  class decision {
   public:
    explicit decision(router_hub& hub) : hub_{hub}, lock_{hub.mutex_} {}
    ~decision() {
      if (lock_.owns_lock()) unlock();
    }
    decision(const decision&) = delete;
    decision& operator=(const decision&) = delete;

    void unlock() {
      hub_.arrange_row();
      lock_.unlock();
    }
    void lock() { lock_.lock(); }

   private:
    router_hub& hub_;
    std::unique_lock<std::mutex> lock_;
  };

  /// What is left to do after the lock.
  struct aftermath {
    struct refusal {
      waiting_message message;
      requester whom;
      caf::error problem;
    };
    struct missing_copy {
      pending_answer copy;
      caf::error problem;
    };
    std::vector<refusal> refusals;
    std::vector<missing_copy> from_groups;             ///< answers that will not come
    std::vector<std::shared_ptr<worker_slot>> failed;  ///< counted already
    std::vector<turnstile::kept> left;                 ///< their end may run code
  };

  using slot_list = std::vector<std::shared_ptr<worker_slot>>;

  [[nodiscard]] instant now() const { return system_.clock().now(); }
  void classify(waiting_message& one) const;
  [[nodiscard]] bool is_failure(const caf::error& problem) const;
  /// At least once: how a worker lost a message, if this is no answer.
  enum class loss : std::uint8_t { none, refused, ended };
  [[nodiscard]] loss loss_by(const caf::error& problem, const caf::mailbox_element& response) const;
  void submit_to_all(waiting_message one, actor_host host);
  void submit_in_vain(waiting_message one, routing_table::verdict why, instant when, decision& lock);
  /// By the row; false if the message has to ask for a place.
  [[nodiscard]] bool pass(caf::mailbox_element_ptr& element, actor_host host);
  void settle_group(pending_answer& one, caf::mailbox_element_ptr response, const caf::error* problem,
                    actor_host host);

  // under the lock
  /// Though the line is not empty.
  [[nodiscard]] bool may_go_at_once(decision& lock);
  /// Of those in line, the next one that a worker has room for.
  [[nodiscard]] std::optional<handoff> next_in_line();
  [[nodiscard]] handoff prepare(waiting_message&& one, worker_slot& slot, instant when);
  /// Asynchronous, to a worker that tells when it is done. `sent_at`: 0 if nobody wants to know.
  [[nodiscard]] static handoff count_async(caf::mailbox_element_ptr&& element, worker_slot& slot,
                                           instant sent_at);
  [[nodiscard]] caf::message_id id_of(std::uint64_t number, std::uint64_t attempt,
                                      caf::message_id like) const;
  void wait_or_refuse(waiting_message one, routing_table::verdict why, instant when, aftermath& after);
  void turn_away(waiting_message one, caf::error problem, aftermath& after);
  void lose(std::uint64_t number, const caf::error& problem, instant when, aftermath& after,
            bool refused = false);
  /// Puts what a worker lost to the front of the line.
  void seek_worker(std::uint64_t number);
  /// When a paused message may go to a worker again, or waits no longer.
  [[nodiscard]] instant end_of_pause(std::uint64_t number);
  /// Of those that end by then; instant::max() if there may be a worker that has lost none of them.
  void end_pauses(instant up_to);
  void leave(slot_list::iterator at, aftermath& after);
  /// What it has in flight.
  void lose_all(worker_slot& slot, aftermath& after);
  [[nodiscard]] slot_list::iterator find(const caf::actor& worker);
  void note(worker_event_kind what, const worker_slot& slot);
  void note(worker_event_kind what, worker_id id);
  [[nodiscard]] caf::actor control_or_new();
  void arrange_row();
  void arm(instant at);
  void arm_for_next(instant when);

  void deliver(handoff&& out, actor_host host);
  void gone(const caf::actor_addr& worker);
  void settle(aftermath after);

  caf::actor_system& system_;
  const router_options options_;
  const bool keeps_;     ///< at least once
  bool passes_ = false;  ///< set once; its asynchronous messages wait for nothing but a worker
  const std::shared_ptr<router_signals> signals_ = std::make_shared<router_signals>();
  caf::actor_addr self_;
  worker_news news_;
  const std::shared_ptr<turnstile_pool> turnstiles_ = std::make_shared<turnstile_pool>();
  turnstile_row row_;

  mutable std::mutex mutex_;
  caf::actor_addr control_;  ///< weak: its timers and whoever orders about the router keep it
  routing_table table_;
  any_chooser chooser_;
  std::optional<routing_kind> kind_;  ///< nothing: a user's own policy
  waiting_line<waiting_message> line_;
  /// Begins anywhere: the router of a process that was restarted may have the name of the one before, and who
  /// remembers the messages of that must not take new ones for them.
  pending_table<pending_answer> pending_;
  std::vector<std::uint64_t> paused_;  ///< pending ones that all workers in use have lost
  slot_list slots_;                    ///< members
  /// Workers that came and have not ended, each with the slots of its that may have something in flight.
  std::map<caf::actor_addr, std::vector<std::weak_ptr<worker_slot>>> memberships_;
  std::optional<std::uint64_t> arranged_;  ///< the version of the table that the row shows
  std::vector<turnstile*> in_row_;         ///< empty if one of those in use does not tally
  bool closed_ = false;
  std::uint64_t ticket_ = 0;
  std::uint64_t submitted_ = 0, rejected_ = 0, redelivered_ = 0;
  std::uint64_t given_up_ = 0;  ///< waited for another worker, and none came
  std::optional<instant> armed_;
};

}  // namespace bulwark
