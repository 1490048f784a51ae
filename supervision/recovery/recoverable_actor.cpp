// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/supervision/recoverable_actor.hpp"

#include <caf/all.hpp>
#include <exception>
#include <utility>

#include "bulwark/actors/compat.hpp"
#include "bulwark/actors/core/invariant.hpp"

namespace bulwark {

namespace {

/// What an actor sends to itself when a save is due by time.
struct save_reminder {};

/// Mail, answers and ends of others may, as the code of the service sees them. CAF sends timeouts that are
/// out of date, too; whoever changes something on one calls save().
bool may_change_state(const caf::mailbox_element& element) {
  const auto& content = element.content();
  return !content.match_elements<save_reminder>() && !content.match_elements<caf::exit_msg>() &&
         !content.match_elements<caf::timeout_msg>();
}

}  // namespace

}  // namespace bulwark

CAF_ALLOW_UNSAFE_MESSAGE_TYPE(bulwark::save_reminder)

namespace bulwark {

recoverable_base::recoverable_base(caf::actor_config& config, recovery_ptr points)
    : service_actor{config}, points_{std::move(points)} {
  BULWARK_INVARIANT(points_ != nullptr);
}

caf::error recoverable_base::load_state_as(const std::string& saved, const std::string&, std::string&) {
  return load_state(saved);
}

void recoverable_base::restore() {
  auto found = points_->begin(clock().now());
  while (found.state) {
    const auto problem =
        found.form.empty() ? load_state(*found.state) : load_state_as(*found.state, found.form, found.note);
    if (!problem) break;
    found = points_->refuse(found, "its state is not understood: " + error_text(problem), clock().now());
  }
  incarnation_ = found.incarnation;
  points_->restored(found, clock().now());
}

caf::invoke_message_result recoverable_base::consume(caf::mailbox_element& element) {
  const bool counts = may_change_state(element);
  const bool proves = is_mail(element);
  const auto result = service_actor::consume(element);
  if (result != caf::invoke_message_result::consumed) return result;
  const bool is_due = counts && points_->handled(incarnation_, clock().now(), proves);
  if (is_due || save_wanted_)
    save_now();
  else if (counts)
    remind();
  return result;
}

/// One reminder is on its way at most; it comes again if what it was meant for is not due yet.
void recoverable_base::remind() {
  const auto due = points_->due();
  if (!due || reminded_) return;
  reminded_ = true;
  scheduled_send(this, *due, save_reminder{});
}

bool recoverable_base::takes(caf::mailbox_element& element) {
  if (!element.content().match_elements<save_reminder>()) return false;
  reminded_ = false;
  if (const auto due = points_->due(); due && *due <= clock().now())
    save_now();
  else
    remind();
  return true;
}

void recoverable_base::save_now() {
  save_wanted_ = false;
  points_->save(incarnation_, save_state(), clock().now(), state_form());
}

bool recoverable_base::cleanup(caf::error&& reason, actor_host host) {
  if (!std::exchange(ended_, true)) {
    const auto how = describe_exit(reason).kind;
    try {
      if (is_orderly(how) && (save_wanted_ || points_->unsaved() > 0)) save_now();
    } catch (const std::exception& problem) {
      points_->not_saved(problem.what(), clock().now());
    }
    // A kill comes from outside, often because of others, and says nothing of the state.
    points_->ended(incarnation_, clock().now(), how == exit_kind::failure);
  }
  return service_actor::cleanup(std::move(reason), host);
}

}  // namespace bulwark
