// SPDX-License-Identifier: BSD-3-Clause
#include "bulwark/actors/policy_errors.hpp"

#include <array>
#include <caf/all.hpp>
#include <charconv>

#include "bulwark/actors/messages.hpp"
#include "runtime/error_words.hpp"

namespace bulwark::detail {

namespace {

constexpr std::string_view rejection_start = "the policy \"";
constexpr std::string_view no_retries_mark = "a policy allows no retry now";

/// The name of the policy comes before this text, and the milliseconds after it.
std::string rejection_middle(call_rejection cause) {
  constexpr std::array causes{"", "its rate limit is reached", "too many calls are in progress",
                              "its circuit is open", "its limiter is not available"};
  return std::string{"\" rejected the call, because "} +
         causes[std::min(static_cast<std::size_t>(cause), causes.size() - 1)] + "; retry in ";
}

}  // namespace

caf::error rejection_error(const policy_rejection& rejection) {
  const auto delay = std::chrono::ceil<std::chrono::milliseconds>(rejection.retry_after);
  return caf::make_error(service_error::overloaded, std::string{rejection_start} + rejection.policy +
                                                        rejection_middle(rejection.cause) +
                                                        std::to_string(delay.count()) + " ms");
}

std::optional<policy_rejection> rejection_in(const caf::error& error) {
  if (error != service_error::overloaded || !error.context().match_elements<std::string>())
    return std::nullopt;
  std::string_view text = error.context().get_as<std::string>(0);
  if (!text.starts_with(rejection_start)) return std::nullopt;
  text.remove_prefix(rejection_start.size());
  const auto policy = text.substr(0, text.find('"'));
  text.remove_prefix(policy.size());
  using enum call_rejection;
  for (const auto cause : {rate_limit, concurrency_limit, circuit_open, no_limiter}) {
    const auto middle = rejection_middle(cause);
    if (!text.starts_with(middle)) continue;
    std::uint32_t delay_ms = UINT32_MAX;
    std::from_chars(text.data() + middle.size(), text.data() + text.size(), delay_ms);
    return policy_rejection{std::string{policy}, cause, std::chrono::milliseconds{delay_ms}};
  }
  return std::nullopt;
}

caf::error without_retries(const caf::error& error) {
  const auto& context = error.context();
  if (forbids_retries(error)) return error;
  const auto mark = caf::make_message(std::string{no_retries_mark});
  if (context.empty()) return with_context(error, mark);
  std::vector<std::string> texts;
  for (std::size_t index = 0; index < context.size(); ++index)
    if (context.match_element<std::string>(index)) texts.push_back(context.get_as<std::string>(index));
  if (texts.size() < context.size()) return with_context(error, caf::message::concat(context, mark));
  // The text of an exception comes after its type.
  texts[texts.size() > 1 ? 1 : 0].append("; ").append(no_retries_mark);
  return with_context(error, caf::message_builder{texts.begin(), texts.end()}.move_to_message());
}

std::string text_without_mark(const caf::error& error) {
  auto text = error_text(error);
  if (text.ends_with(no_retries_mark)) text.resize(text.size() - no_retries_mark.size() - 2);
  return text;
}

bool forbids_retries(const caf::error& error) {
  const auto text = error_text(error);
  return text.contains(no_retries_mark) || text.contains(rejection_middle(call_rejection::circuit_open));
}

}  // namespace bulwark::detail
