// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/remote_gate.hpp"

#include <caf/all.hpp>
#include <mutex>
#include <optional>
#include <utility>
#include <vector>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/complaints.hpp"
#include "bulwark/actors/core/limited_id.hpp"
#include "bulwark/actors/core/pending_table.hpp"
#include "bulwark/actors/link_loss.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/proxy_actor.hpp"
#include "bulwark/actors/request_context.hpp"
#include "bulwark/actors/router_messages.hpp"
#include "bulwark/actors/unhandled_request.hpp"
#include "routing/router_hub.hpp"
#include "runtime/elements.hpp"
#include "runtime/message_types.hpp"
#include "schema_conversion.hpp"
#include "trace_header.hpp"

namespace bulwark {

namespace {

class remote_gate final : public proxy_actor {
 public:
  remote_gate(caf::actor_config& config, caf::actor remote, remote_gate_options options,
              unhandled_request_sink fenced)
      : proxy_actor{config}, options_{options}, fenced_{std::move(fenced)}, remote_{std::move(remote)} {}

  using proxy_actor::enqueue;

  void enqueue(caf::mailbox_element_ptr element, actor_host host) override {
    if (element->mid.is_response()) return answered(std::move(element), host);
    // CAF would drop it on its way, and tell nobody.
    if (const auto type = find_unregistered(home_system(), std::as_const(*element).content());
        !type.empty()) {
      auto problem = unregistered_error(type);
      complain(type, "a message to another node was not sent: " + error_text(problem));
      return refuse(*element, std::move(problem));
    }
    const auto deadline =
        element->mid.is_request() ? home_system().clock().now() + options_.answer_limit : instant{};
    pass(std::move(element), deadline, bool{fenced_}, host);
  }

  /// `deadline`: of a request. `keeps`: a copy, to be handed over if it is refused.
  void pass(caf::mailbox_element_ptr element, instant deadline, bool keeps, actor_host host) {
    const auto named = fenced_ && element->mid.is_request() ? named_by_router(*element) : std::nullopt;
    const auto context = errand_of(element->sender, element->mid);
    caf::actor to;
    caf::error problem;
    {
      const std::lock_guard guard{mutex_};
      to = remote_;
      if (!to)
        problem = caf::make_error(caf::sec::request_receiver_down);
      else if (element->mid.is_request() && waiting_.size() >= options_.in_flight_max)
        problem = service_error::overloaded;
      else if (element->mid.is_request())
        remember(element, deadline, keeps, named, context);
    }
    if (problem) return refuse(*element, std::move(problem));
    if (options_.attaches_schemas && !is_exit(std::as_const(*element).content())) {
      try {
        const auto content = attach_schemas(home_system(), take_content(*element));
        element =
            with_content(*element, caf::message::concat(caf::make_message(schemas_attached{}), content));
      } catch (const schema_error& cause) {
        return refuse(*element, reject_message(cause));
      }
    }
    if (options_.attaches_traces && context && context->trace)
      element = with_content(*element,
                             caf::message::concat(caf::make_message(context->trace), take_content(*element)));
    to->enqueue(std::move(element), host);
  }

  const char* name() const override { return "bulwark.remote_gate"; }

  void target_ended(const caf::error& reason) {
    if (reason == caf::exit_reason::remote_link_unreachable) note_link_loss();
    shut();
  }
  void on_unreachable() override { shut(); }
  void shut() { end(caf::make_error(caf::exit_reason::remote_link_unreachable)); }

  void let_go() override {
    caf::actor last;  // released after the lock
    pending_table<open_request> unanswered;
    {
      const std::lock_guard guard{mutex_};
      last = std::exchange(remote_, {});
      std::swap(unanswered, waiting_);
    }
    fail_all(unanswered, caf::sec::request_receiver_down);
  }

  void expire(instant now) {
    pending_table<open_request> late;
    {
      const std::lock_guard guard{mutex_};
      for (const auto number : waiting_.numbers_if([&](const auto& one) { return one.deadline <= now; }))
        late.put(*waiting_.take(number));
    }
    fail_all(late, caf::sec::request_timeout);
  }

  [[nodiscard]] std::size_t in_flight() const {
    const std::lock_guard guard{mutex_};
    return waiting_.size();
  }

 private:
  struct open_request {
    requester whom;
    instant deadline{};
    caf::message kept{};  ///< empty unless it is to be handed over if it is refused
  };

  /// Makes it a request of the gate's own. Always of the normal priority: CAF loses the answer to an urgent
  /// request that goes to another node.
  void remember(caf::mailbox_element_ptr& element, instant deadline, bool keeps,
                const std::optional<delivery_id>& named, const request_context_ptr& its_errand) {
    open_request one{{std::move(element->sender), element->mid, take_stages(*element)}, deadline};
    if (keeps || named) {
      auto content = take_content(*element);
      if (keeps) one.kept = content;
      if (named)
        content =
            caf::message::concat(caf::make_message(delivery_name{named->router, named->number}), content);
      element = new_element(nullptr, element->mid, std::move(content));
    }
    auto id = waiting_.put(std::move(one));
    if (its_errand) id = limited_id::with_limit(id, its_errand->deadline - home_system().clock().now());
    element->mid = caf::message_id{id}.with_category(caf::message_id::normal_message_category);
    element->sender = caf::strong_actor_ptr{ctrl()};
  }

  void answered(caf::mailbox_element_ptr response, actor_host host) {
    name_loss_plainly(*response);
    if (options_.attaches_schemas) convert_answer(home_system(), response, resolve_schemas);
    std::optional<open_request> one;
    bool is_refused = false;
    {
      const std::lock_guard guard{mutex_};
      one = waiting_.take(limited_id::number_in(response->mid.integer_value()) & number_mask);
      is_refused = one && !one->kept.empty() && response->sender == remote_ && is_fenced(*response);
    }
    if (is_refused)
      fenced_({new_element(std::move(one->whom.actor), one->whom.mid, std::move(one->kept),
                           std::move(one->whom.stages)),
               one->deadline});
    else if (one)
      one->whom.answer(std::move(response), host);
  }

  static bool is_fenced(const caf::mailbox_element& response) {
    const auto& content = response.content();
    return content.match_elements<caf::error>() && content.get_as<caf::error>(0) == service_error::fenced;
  }

  static void fail_all(pending_table<open_request>& some, caf::sec why) {
    for (const auto number : some.numbers_if([](const open_request&) { return true; }))
      some.take(number)->whom.fail(caf::make_error(why));
  }

  static constexpr std::uint64_t number_mask =
      (std::uint64_t{1} << pending_table<open_request>::number_bits) - 1;

  const remote_gate_options options_;
  const unhandled_request_sink fenced_;  ///< may be empty
  mutable std::mutex mutex_;
  caf::actor remote_;  ///< null once shut
  pending_table<open_request> waiting_;
};

remote_gate& gate_of(const caf::actor& handle) { return proxy_behind<remote_gate>(handle); }

}  // namespace

caf::actor make_remote_gate(caf::actor_system& system, const caf::actor& remote, remote_gate_options options,
                            unhandled_request_sink fenced) {
  return make_proxy_for<remote_gate>(system, remote, options, std::move(fenced));
}

void ask_again(const caf::actor& gate, unhandled_request what) {
  gate_of(gate).pass(std::move(what.element), what.deadline, false, nullptr);
}

void shut(const caf::actor& gate) { gate_of(gate).shut(); }

void expire_requests(const caf::actor& gate, instant now) { gate_of(gate).expire(now); }

std::size_t requests_in_flight(const caf::actor& gate) { return gate_of(gate).in_flight(); }

}  // namespace bulwark
