// SPDX-License-Identifier: BSD-3-Clause
#include "client_calls.hpp"

#include <vector>

#include "bulwark/actors/error_names.hpp"

namespace bulwark::testkit::detail {

namespace {

class client_actor final : public service_actor {
 public:
  client_actor(caf::actor_config& config, client_task task, std::function<void()> on_done,
               std::shared_ptr<const call_record> record)
      : service_actor{config},
        task_{std::move(task)},
        on_done_{std::move(on_done)},
        record_{std::move(record)} {}

  const char* name() const override { return "the test's client"; }

  caf::behavior make_behavior() override {
    if (record_->pending()) task_(this, on_done_);
    return {[](caf::ok_atom) {}};  // An actor without a handler would exit.
  }

  void on_exit() override { task_ = nullptr; }

 private:
  client_task task_;
  const std::function<void()> on_done_;
  const std::shared_ptr<const call_record> record_;
};

}  // namespace

void client_calls::start(node_process& process, const std::shared_ptr<call_record>& record,
                         client_task task) {
  const auto call = ++sequence_;
  record->started = call;
  pending_.emplace(call, pending_call{&process, record});
  if (process.has_ended()) {
    // A refusal takes time, so that a test which retries at once lets the cluster run.
    const auto refusal =
        caf::make_error(service_error::not_handled, "the handle belongs to a process of " + process.name() +
                                                        " that has ended; get one from a live node");
    return environment_.world.after(std::chrono::milliseconds{1},
                                    [this, call, refusal] { fail(call, refusal); });
  }
  const process_scope scope{process};
  const std::function<void()> on_done = [this, call] { finish(call); };
  const caf::actor client = process.runtime().system().spawn<client_actor>(std::move(task), on_done, record);
  pending_.at(call).client = client;
  client->attach_functor([this, call](const caf::error& reason) { fail(call, reason); });
  const auto timeout = environment_.options.call_timeout;
  environment_.world.after(timeout, [this, call, timeout] {
    fail(call, caf::make_error(caf::sec::request_timeout, "the call did not complete within " +
                                                              duration_text(timeout) + " of virtual time"));
  });
  if (on_start) on_start();
}

void client_calls::finish(std::uint64_t call) {
  const auto entry = pending_.extract(call);
  if (!entry) return;
  const auto& [process, record, client] = entry.mapped();
  record->finished = ++sequence_;
  if (record->error)
    environment_.recorder.note("a call on " + process->name() + " fails (" +
                               to_string(outcome_of(*record->error)) +
                               "): " + error_sentence(*record->error));
  kill_now(client);
}

void client_calls::fail(std::uint64_t call, const caf::error& error) {
  if (!pending_.contains(call)) return;
  pending_.at(call).record->error = error;
  finish(call);
}

void client_calls::fail_all_on(const node_process& process) {
  std::vector<std::uint64_t> calls;
  for (const auto& [call, entry] : pending_)
    if (entry.process == &process) calls.push_back(call);
  for (const auto call : calls)
    fail(call, caf::make_error(caf::sec::request_receiver_down,
                               "the client lost its connection to " + process.name()));
}

}  // namespace bulwark::testkit::detail
