// SPDX-License-Identifier: BSD-3-Clause
#include "given_answers.hpp"

#include <chrono>
#include <random>

#include "bulwark/actors/ask.hpp"
#include "bulwark/actors/messages.hpp"
#include "bulwark/consensus/replicated.hpp"

namespace bulwark::fronts {

namespace {

[[maybe_unused]] const bool knows_given_answers = detail::declare_block<bulwark_messages>("bulwark's fronts");

void forget_answer(given_answers& all, std::map<std::string, given_answer>::iterator which) {
  all.bytes -= which->second.body.size();
  all.by_place.erase(which->second.place);
  all.by_key.erase(which);
}

void keep_to_bounds(given_answers& all) {
  while (all.by_key.size() > given_answers::count_max || all.bytes > given_answers::bytes_max)
    forget_answer(all, all.by_key.find(all.by_place.begin()->second));
}

template <class Message>
auto tell_given_answers(const caf::actor& state, Message what) {
  return ask(state, std::chrono::seconds{10}, std::move(what)).retry({.is_repeatable = true});
}

http_answer in_doubt_for(const std::string& why) {
  return http_routes::failure(caf::make_error(service_error::partly_done, why));
}

given_answer as_remembered(std::uint64_t attempt, const http_answer& got) {
  if (got.status == 503) return {attempt};
  const auto kept = got.body.size() <= given_answers::body_bytes_max
                        ? got
                        : in_doubt_for("this key was answered before, with more than can be remembered");
  return {attempt, kept.status, kept.body};
}

}  // namespace

given_answer given_answers::apply(const begin_once& what) {
  if (const auto known = by_key.find(what.key); known != by_key.end()) return known->second;
  given_answer begun{.attempt = what.attempt, .place = by_place.empty() ? 0 : by_place.rbegin()->first + 1};
  by_key[what.key] = begun;
  by_place[begun.place] = what.key;
  keep_to_bounds(*this);
  return begun;
}

bool given_answers::apply(const end_once& what) {
  const auto known = by_key.find(what.key);
  if (known == by_key.end() || known->second.attempt != what.with.attempt || known->second.status != 0)
    return false;
  if (what.with.status == 0) return forget_answer(*this, known), true;
  known->second.status = what.with.status;
  known->second.body = what.with.body;
  bytes += what.with.body.size();
  keep_to_bounds(*this);
  return true;
}

later<http_answer> answer_once(const caf::actor& state, const std::string& key,
                               const later<http_answer>& work) {
  std::random_device source;
  const auto attempt = std::uint64_t{source()} << 32 | source();
  const auto remember = [=](const http_answer& got) {
    // Unless that is heard, a repetition is told that nobody knows.
    return tell_given_answers(state, end_once{key, as_remembered(attempt, got)})
        .otherwise([](const caf::error&) { return false; })
        .then([got](bool) { return got; });
  };
  return tell_given_answers(state, begin_once{key, attempt})
      .then([=](const given_answer& known) -> later<http_answer> {
        if (known.status != 0) return http_answer{known.status, known.body};
        if (known.attempt == attempt) return work.then(remember);
        return in_doubt_for("a request with this key is at work, or its node was lost");
      })
      .otherwise(http_routes::failure);
}

}  // namespace bulwark::fronts

bulwark::consensus::replicated_state bulwark::given_answers_state() {
  return consensus::replicate<fronts::given_answers>(fronts::given_answers::state_name);
}
