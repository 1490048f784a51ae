// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "bulwark/actors/ask.hpp"
#include "bulwark/consensus/outbox.hpp"

namespace bulwark {

struct transaction_options {
  /// An attempt that has not prepared its keys within this time releases them, and is retried.
  duration attempt_timeout = std::chrono::seconds{2};
  duration timeout = std::chrono::seconds{10};  ///< This limits all attempts together.
};

namespace detail {
class transaction_attempt;
}

/// Gives the body of a transaction access to its keys. It is cheap to copy, and valid for one attempt.
class transaction {
 public:
  explicit transaction(std::shared_ptr<detail::transaction_attempt> attempt) : attempt_{std::move(attempt)} {}

  /// Calls one of the transaction's keys. If the call fails, so does the attempt, even if the body ignores
  /// that.
  template <class Message>
  later<answer_to<Message>> ask(const caf::actor& key, const Message& message) const {
    using answer = answer_to<Message>;
    static_assert(detail::declared<Message, answer>,
                  "the message or its answer is not declared: name it in BULWARK_MESSAGES");
    auto copy = message;
    return {detail::yielding_its_type{},
            call(key, detail::message_from(copy), detail::request_answer<answer>)};
  }

  /// Sends a message to any key if and only if the transaction commits. The receiver handles it exactly once.
  template <class Message>
  void send(const caf::actor& receiver, const Message& message) const {
    add_to_outbox([&](caf::actor_system&) {
      return detail::outgoing_message(receiver, detail::message_for_outbox(message));
    });
  }

  /// Submits a job if and only if the transaction commits. The job cannot be recurring.
  template <class Job>
  void submit(const std::string& id, const Job& job, const submit_options& options = {}) const {
    add_to_outbox([&](caf::actor_system& system) {
      return detail::outgoing_job(system, id, detail::job_kind_name<Job>(), pack(job), options);
    });
  }

 private:
  [[nodiscard]] detail::untyped_task call(const caf::actor& key, const caf::message& content,
                                          detail::request_function send) const;
  void add_to_outbox(const std::function<consensus::keys::outgoing(caf::actor_system&)>& make_entry) const;

  std::shared_ptr<detail::transaction_attempt> attempt_;
};

namespace detail {

using transaction_body = std::function<later<packed>(const transaction&)>;

struct transaction_plan {
  services names;
  std::optional<std::string> name;  ///< A read-only transaction has none.
  std::vector<caf::actor> keys;
  transaction_body body;
  transaction_options options;
  std::size_t answer_bytes_max = 128u << 10;
  /// Creates a message that is sent if and only if this outcome is decided. It may be empty.
  std::function<consensus::keys::outgoing(const caf::expected<packed>&)> announce{};
  /// Nodes have died in this many calls of its handlers. See crash_policy.hpp.
  std::uint8_t crashes = 0;
  /// If this is set, the next such loss calls it and ends the transaction, which the caller then repeats.
  std::function<void()> on_crash{};
};

later<packed> run_transaction(transaction_plan plan);

template <class Body>
using transaction_result = typename brought<std::invoke_result_t<const Body&, const transaction&>>::type;

template <class Body>
transaction_body erase_body(Body body) {
  auto call = [body = std::move(body)](const transaction& current) {
    return call_for_later(body, current).untyped();
  };
  return with_packed_result(shared_function<untyped_task(const transaction&)>::of(std::move(call)),
                            packing_step<transaction_result<Body>>);
}

}  // namespace detail

/// Returns a future that runs `body(const transaction&)` atomically and in isolation on up to 32 keys, and
/// yields its result. The application needs the part transactions(). See docs/transactions.md.
///
/// A name has one outcome: repeating it gives the first result or rejection. The body may run several times,
/// so it must have no effects outside the transaction.
template <class Body>
auto transact(const services& names, const std::string& name, const std::vector<caf::actor>& keys, Body body,
              const transaction_options& options = {}) {
  return detail::with_result_type<detail::transaction_result<Body>>(
      detail::run_transaction({names, name, keys, detail::erase_body(std::move(body)), options}));
}

/// Works like transact() for a body that changes nothing. It sees up to 1024 keys as of one moment.
template <class Body>
auto transact_read_only(const services& names, const std::vector<caf::actor>& keys, Body body,
                        const transaction_options& options = {}) {
  return detail::with_result_type<detail::transaction_result<Body>>(
             detail::run_transaction(
                 {names, std::nullopt, keys, detail::erase_body(std::move(body)), options}))
      .reads_only();
}

}  // namespace bulwark
