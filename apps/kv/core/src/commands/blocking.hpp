// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "execution.hpp"

/// The state machine never blocks. It tells the client's node to wait, which repeats the command; see
/// conversation_blocking.cpp.
namespace bulwark::kv {

/// Converts seconds to milliseconds. Zero means no timeout.
std::int64_t timeout_in(const execution& run, std::string_view seconds);
std::int64_t checked_timeout(const execution& run, long double milliseconds);

/// Works like execution::look(), but a client that has waited treats a key of another kind as missing.
const collection& awaited(execution& run, std::string_view key, value_kind kind);
std::optional<std::string_view> first_with_elements(execution& run, arguments_view keys, value_kind kind);

/// Replies that the command has found nothing: with a wait reply if it may block, and otherwise with a null
/// array. In later attempts, `last_words` replace the end of the command.
void reply_nothing_yet(const execution& run, std::int64_t timeout_ms, reply_builder& reply,
                       const std::vector<std::string>& last_words = {});

/// A wait reply is a push, which no command returns otherwise.
inline bool is_wait_reply(std::string_view reply) { return reply.starts_with('>'); }

/// Updates the words of the command from a wait reply, and returns its timeout.
std::chrono::milliseconds read_wait_reply(std::string_view reply, std::vector<std::string>& words);

/// The arguments of LMPOP and ZMPOP.
struct multi_pop {
  multi_pop(arguments_view arguments, std::string_view front_keyword, std::string_view back_keyword);

  arguments_view keys;
  bool from_back = false;
  std::size_t count = 1;
};

}  // namespace bulwark::kv
