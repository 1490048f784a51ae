// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include <caf/actor.hpp>
#include <cstddef>
#include <cstdint>
#include <map>
#include <string>

#include "bulwark/actors/declared_messages.hpp"
#include "bulwark/consensus/replicated_machine.hpp"
#include "bulwark/parts/http_routes.hpp"

namespace bulwark::fronts {

/// A request with an idempotency key, and its answer; status 0 while there is none.
struct given_answer {
  std::uint64_t attempt = 0;  ///< drawn by whoever does it
  std::uint32_t status = 0;
  std::string body{};
  std::uint64_t place = 0;  ///< in the order of their coming
};

/// Answered with what there is for the key: this attempt, unless another came first.
struct begin_once {
  using answer = given_answer;
  std::string key{};
  std::uint64_t attempt = 0;
};

/// With status 0 nothing was done, and the key is free again.
struct end_once {
  using answer = bool;
  std::string key{};
  given_answer with{};
};

/// The replicated state by which a request is done at most once. Beyond its bounds the oldest are forgotten.
struct given_answers {
  using commands = consensus::message_list<begin_once, end_once>;
  using queries = consensus::message_list<>;
  static constexpr const char* state_name = "bulwark.http";
  static constexpr std::size_t count_max = 65'536;
  static constexpr std::size_t bytes_max = 64u << 20;
  static constexpr std::size_t body_bytes_max = 256u << 10;

  given_answer apply(const begin_once& what);
  /// False if that attempt is not at work.
  bool apply(const end_once& what);

  std::map<std::string, given_answer> by_key{};
  std::map<std::uint64_t, std::string> by_place{};
  std::uint64_t bytes = 0;  ///< of all bodies
};
BULWARK_FIELDS(given_answers)

/// Starts `work` unless `state` knows the key; then the answer is that of the first time.
[[nodiscard]] later<http_answer> answer_once(const caf::actor& state, const std::string& key,
                                             const later<http_answer>& work);

}  // namespace bulwark::fronts

BULWARK_MESSAGES_UNREGISTERED(bulwark::fronts, 180, given_answer, begin_once, end_once)
