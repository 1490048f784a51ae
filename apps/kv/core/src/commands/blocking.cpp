// SPDX-License-Identifier: BSD-3-Clause
#include "blocking.hpp"

#include <cmath>

namespace bulwark::kv {

std::int64_t checked_timeout(const execution& run, long double milliseconds) {
  if (milliseconds < 0) fail("ERR timeout is negative");
  if (milliseconds > static_cast<long double>(integer_max) - static_cast<long double>(run.unix_ms()))
    fail("ERR timeout is out of range");
  return static_cast<std::int64_t>(std::ceil(milliseconds));
}

std::int64_t timeout_in(const execution& run, std::string_view seconds) {
  return checked_timeout(run, 1000 * long_double_in(seconds, "ERR timeout is not a float or out of range"));
}

const collection& awaited(execution& run, std::string_view key, value_kind kind) {
  static const collection missing;
  const auto* found = run.header.blocking == blocking_mode::after_waiting ? run.look(key) : nullptr;
  return found && found->kind() != kind ? missing : run.look(key, kind);
}

std::optional<std::string_view> first_with_elements(execution& run, arguments_view keys, value_kind kind) {
  for (const auto key : keys)
    if (!awaited(run, key, kind).empty()) return key;
  return std::nullopt;
}

void reply_nothing_yet(const execution& run, std::int64_t timeout_ms, reply_builder& reply,
                       const std::vector<std::string>& last_words) {
  if (!run.may_block()) return reply.null_array();
  reply.push(1 + last_words.size());
  reply.integer(timeout_ms);
  for (const auto& word : last_words) reply.bulk(word);
}

std::chrono::milliseconds read_wait_reply(std::string_view reply, std::vector<std::string>& words) {
  constexpr std::uint64_t century_ms = 3'155'760'000'000;  // Much longer timeouts would overflow a clock.
  wire_reader in{reply};
  std::uint8_t tag = 0;
  std::uint32_t size = 0;
  std::uint64_t timeout_ms = 0;
  in.read(tag, size, tag, timeout_ms);
  for (auto at = words.size() + 1 - size; at < words.size(); ++at) in.read(tag, words[at]);
  return std::chrono::milliseconds{std::min(timeout_ms, century_ms)};
}

multi_pop::multi_pop(arguments_view arguments, std::string_view front_keyword,
                     std::string_view back_keyword) {
  option_reader options{arguments};
  keys = options.take(count_in(options.next(), 1, "ERR numkeys should be greater than 0"));
  from_back = is_second_of(options.next(), front_keyword, back_keyword);
  if (options.accept("count", 1)) count = count_in(options.next(), 1, "ERR count should be greater than 0");
  options.require_end();
}

}  // namespace bulwark::kv
