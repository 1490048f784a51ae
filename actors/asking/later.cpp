// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/later.hpp"

#include <algorithm>
#include <caf/all.hpp>
#include <memory>
#include <utility>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/core/random.hpp"
#include "bulwark/actors/error_names.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/relay.hpp"
#include "bulwark/actors/request_outcome.hpp"

namespace bulwark {

BULWARK_DETAIL_COMMON_ANSWERS()

namespace {

/// The tries of one start of later::retry().
struct tries : std::enable_shared_from_this<tries> {
  tries(asking on_behalf, const retry_options& rules) : around{std::move(on_behalf)}, options{rules} {}

  void next() {
    one_try([self = shared_from_this()](const caf::error* problem) {
      if (problem) self->failed(*problem);
    });
  }

  void failed(const caf::error& latest) {
    const auto outcome = outcome_of(latest);
    why = detail::graver_of(std::move(why), latest);
    const auto now = around.self->clock().now();
    const auto seed = around.self->id() + static_cast<std::uint64_t>(now.time_since_epoch().count());
    const auto delay = delays.next(random_stream{seed}.next01());
    const bool may_help = outcome == request_outcome::not_done ||
                          (outcome == request_outcome::unknown && options.is_repeatable);
    const auto left = detail::time_for_step(around, duration::max());
    if (!may_help || ++made >= options.tries || !left || *left <= delay) return give_up(why);
    detail::wait_then(around.self, delay, [self = shared_from_this()] { self->next(); });
  }

  const asking around;
  const retry_options options;
  backoff delays{options.delays};
  std::function<void(detail::attempt_callback)> one_try;
  std::function<void(caf::error)> give_up;
  std::uint32_t made = 0;
  caf::error why;
};

}  // namespace

caf::error detail::after_a_change(caf::error why) {
  if (outcome_of(why) != request_outcome::not_done) return why;
  return caf::make_error(service_error::partly_done,
                         "a step was done, and another not: " + error_sentence(why));
}

caf::error detail::graver_of(caf::error earlier, caf::error latest) {
  const bool stays = earlier && outcome_of(earlier) == request_outcome::unknown &&
                     outcome_of(latest) != request_outcome::unknown;
  return stays ? std::move(earlier) : std::move(latest);
}

caf::expected<duration> detail::time_for_step(const asking& around, duration limit) {
  if (around.above && around.above->is_abandoned())
    return caf::make_error(service_error::expired, std::string{"whoever asked has ended"});
  // CAF adds it to the time of day, and takes zero for no limit.
  constexpr duration longest = std::chrono::hours{24 * 365};
  limit = std::min(limit, longest);
  const auto deadline = around.above ? std::min(around.deadline, around.above->deadline) : around.deadline;
  if (deadline != instant::max()) limit = std::min(limit, deadline - around.self->clock().now());
  if (limit <= duration::zero())
    return caf::make_error(service_error::expired, std::string{"no time was left to ask"});
  return std::max<duration>(limit, std::chrono::microseconds{1});
}

request_context_registration detail::note_next_request(const asking& around, duration limit) {
  // The note must be there before the request is, so its id is needed beforehand: CAF counts them.
  const auto last = around.self->new_request_id(caf::message_priority::normal);
  const auto self = around.self->address();
  return {self, caf::message_id{last.integer_value() + 1},
          std::make_shared<const request_context>(
              request_context{around.self->clock().now() + limit, self, around.above})};
}

asking detail::for_present_request(service_actor* self) {
  const auto& request = *self->current_mailbox_element();
  auto above = errand_of(request.sender, request.mid);
  if (!above && request.sender && request.mid.is_request())
    above = std::make_shared<const request_context>(
        request_context{.asker = caf::actor_cast<caf::actor_addr>(request.sender)});
  return {.self = self, .above = std::move(above)};
}

/// A request that nobody answers is the one timer with a function that both CAFs have. Its receiver lives as
/// long as that function.
void detail::wait_then(service_actor* self, duration length, std::function<void()> then) {
  const auto nobody = make_relay(self->home_system(), [](const letter&) {});
  self->request(nobody, *time_for_step({self}, std::max(length, duration{1})), true)
      .then([] {}, [nobody, then = std::move(then)](const caf::error&) { then(); });
}

void detail::try_until_done(const asking& around, const retry_options& options,
                            std::function<void(attempt_callback)> one_try,
                            std::function<void(caf::error)> give_up) {
  if (auto problem = options.delays.validate(); !problem.empty())
    return give_up(caf::make_error(caf::sec::invalid_argument, "retry: " + problem));
  const auto all = std::make_shared<tries>(around, options);
  all->one_try = std::move(one_try);
  all->give_up = std::move(give_up);
  all->next();
}

later<done> wait_for(duration length) {
  auto wait = [length](const asking& around, const later<done>::taker& take) {
    auto left = detail::time_for_step(around, duration::max());
    if (!left) return take(std::move(left.error()));
    detail::wait_then(around.self, std::min(length, *left), [take, is_cut = length > *left] {
      is_cut ? take(caf::make_error(service_error::expired, std::string{"no time was left"})) : take(done{});
    });
  };
  return later<done>{std::move(wait), false};
}

}  // namespace bulwark
