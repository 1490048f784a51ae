// SPDX-License-Identifier: BSD-3-Clause
#include "outgoing_requests.hpp"

#include "binary_protocol.hpp"
#include "bulwark/actors/error_marks.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/actors/relay.hpp"
#include "policies/policy_directory.hpp"
#include "services/services_state.hpp"

namespace bulwark::child_processes {

namespace {

constexpr std::size_t outgoing_requests_max = 16384;
/// CAF's own request() does not tell its timeout.
constexpr duration assumed_timeout = std::chrono::minutes{5};

}  // namespace

caf::expected<caf::actor> outgoing_requests::receiver_of(const process_frame& frame) const {
  if (frame.is_unreadable) return frame.content.get_as<caf::error>(0);
  if (frame.receiver == receiver_kind::policy)
    return policy_actors::find_policy(self_.home_system(), frame.text);
  if (!names_)
    return bulwark::detail::internal_error("this isolated child was not given the node's services");
  if (frame.receiver == receiver_kind::service) return names_->whereis(frame.text);
  if (frame.receiver == receiver_kind::router) return names_->router(frame.text);
  auto found = frame.receiver == receiver_kind::state ? names_->own_state(frame.text)
                                                      : names_->state()->locals().find(frame.text);
  if (!found)
    return bulwark::detail::internal_error("the node has no \"" + frame.text +
                                           "\"; add the part that provides it");
  if (frame.receiver == receiver_kind::key) return keyed_ref{found}[frame.key];
  return found;
}

void outgoing_requests::send(process_frame frame) {
  const auto receiver = receiver_of(frame);
  if (!frame.is_request) {
    if (receiver) post_letter(*receiver, {.content = std::move(frame.content)});
    return;
  }
  if (!receiver) return answer(frame.id, caf::make_message(receiver.error()));
  std::unique_lock guard{mutex_};
  if (open_.size() >= outgoing_requests_max)
    return answer(frame.id, caf::make_message(caf::make_error(service_error::overloaded)));
  const asking context{.self = &self_, .trace = frame.trace};
  const auto timeout = *bulwark::detail::time_for_step(
      context, frame.timeout > duration::zero() ? frame.timeout : assumed_timeout);
  auto tracking = bulwark::detail::begin_request(context, *receiver, timeout);
  const auto request = self_.new_request_id(caf::message_priority::normal);
  open_.emplace(request.request_id(), entry{frame.id, self_.clock().now() + timeout, std::move(tracking)});
  guard.unlock();
  post_letter(*receiver, {self_.ctrl(), request, std::move(frame.content)});
}

void outgoing_requests::on_answer(caf::message_id request, caf::message content) {
  std::unique_lock guard{mutex_};
  const auto finished = open_.extract(request.request_id());
  guard.unlock();
  if (!finished) return;
  finished.mapped().tracking->finish(content.match_elements<caf::error>() ? content.get_as<caf::error>(0)
                                                                          : caf::error{});
  answer(finished.mapped().id_in_process, std::move(content));
}

void outgoing_requests::answer(std::uint64_t id_in_process, caf::message content) {
  if (const auto problem = channel_.send({frame_kind::answer, id_in_process, std::move(content)}))
    channel_.notify({frame_kind::answer, id_in_process, lost_answer(problem)});
}

void outgoing_requests::expire(instant now) {
  std::vector<caf::message_id> late;
  std::unique_lock guard{mutex_};
  if (now < next_expiry_) return;
  next_expiry_ = now + std::chrono::milliseconds{500};
  for (const auto& [request, waiting] : open_)
    if (waiting.deadline <= now) late.push_back(request);
  guard.unlock();
  for (const auto request : late)
    on_answer(request, caf::make_message(caf::make_error(caf::sec::request_timeout)));
}

bool outgoing_requests::empty() const {
  const std::lock_guard guard{mutex_};
  return open_.empty();
}

}  // namespace bulwark::child_processes
