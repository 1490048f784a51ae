// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "execution.hpp"
#include "src/types/consumer_group.hpp"

/// These functions parse the arguments and write the replies that the commands for streams share.
namespace bulwark::kv {

inline constexpr auto stream_kind = value_kind::stream;

/// Parses `ms-sequence`, or `ms` alone.
std::optional<stream_id> to_stream_id(std::string_view word, std::uint64_t default_sequence = 0);
stream_id id_in(std::string_view word, std::uint64_t default_sequence = 0);
std::vector<stream_id> ids_in(arguments_view words);
/// These also accept `-`, `+`, and `(` for an exclusive bound. They return an inclusive bound.
stream_id range_start_in(std::string_view word);
stream_id range_end_in(std::string_view word);

void emit_entry(execution& run, std::string_view element, reply_builder& reply);
void emit_entries(execution& run, const collection& stream, rank_range range, reply_builder& reply,
                  bool is_reversed = false);
/// Writes null instead of the fields if the entry was deleted.
void emit_entry_with_id(execution& run, const collection& stream, stream_id id, reply_builder& reply);

/// These fail unless the group exists. XGROUP and XINFO use the second, because their error differs.
group_position require_key_and_group(const collection& stream, std::string_view key, std::string_view group,
                                     std::string_view context = {});
group_position require_group(const collection& stream, std::string_view key, std::string_view group);
[[noreturn]] void fail_subcommand(std::string_view command, std::string_view subcommand);

/// Replaces a stream with a changed copy. Copies are cheap, so a command that may still fail makes its
/// changes in one.
void commit_stream(execution& run, std::string_view key, const collection& draft,
                   std::string_view event = {});

}  // namespace bulwark::kv
