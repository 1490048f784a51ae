// SPDX-License-Identifier: BSD-3-Clause
#include "stream_words.hpp"

#include <charconv>

namespace bulwark::kv {

namespace {

stream_id inclusive_bound_in(std::string_view word, std::uint64_t default_sequence) {
  if (word == "-") return {};
  return word == "+" ? stream_id::highest() : id_in(word, default_sequence);
}

}  // namespace

std::optional<stream_id> to_stream_id(std::string_view word, std::uint64_t default_sequence) {
  stream_id id{0, default_sequence};
  const auto* const end = word.data() + word.size();
  auto parsed = std::from_chars(word.data(), end, id.ms);
  if (parsed.ec == std::errc{} && parsed.ptr != end && *parsed.ptr == '-')
    parsed = std::from_chars(parsed.ptr + 1, end, id.sequence);
  if (parsed.ec != std::errc{} || parsed.ptr != end) return std::nullopt;
  return id;
}

stream_id id_in(std::string_view word, std::uint64_t default_sequence) {
  const auto id = to_stream_id(word, default_sequence);
  if (!id) fail("ERR Invalid stream ID specified as stream command argument");
  return *id;
}

std::vector<stream_id> ids_in(arguments_view words) {
  std::vector<stream_id> ids;
  for (const auto word : words) ids.push_back(id_in(word));
  return ids;
}

stream_id range_start_in(std::string_view word) {
  if (!word.starts_with('(')) return inclusive_bound_in(word, 0);
  const auto id = id_in(word.substr(1));
  if (id == stream_id::highest()) fail("ERR invalid start ID for the interval");
  return id.next();
}

stream_id range_end_in(std::string_view word) {
  if (!word.starts_with('(')) return inclusive_bound_in(word, stream_id::part_max);
  const auto id = id_in(word.substr(1), stream_id::part_max);
  if (id == stream_id{}) fail("ERR invalid end ID for the interval");
  return id.previous();
}

void emit_entry(execution& run, std::string_view element, reply_builder& reply) {
  const auto words = words_of_entry(element);
  reply.array(2);
  reply.bulk(stream_id::from_bytes(element).text());
  reply.array(words.size());
  for (const auto word : words) run.emit(reply, word);
}

void emit_entries(execution& run, const collection& stream, rank_range range, reply_builder& reply,
                  bool is_reversed) {
  reply.array(range.size());
  for (const auto element : stream.ordered.slice(range, is_reversed)) emit_entry(run, element, reply);
}

void emit_entry_with_id(execution& run, const collection& stream, stream_id id, reply_builder& reply) {
  const auto found = stream.ordered.with_prefix(id.bytes());
  if (found.size() == 1) return emit_entry(run, stream.ordered.at(found.begin), reply);
  reply.array(2);
  reply.bulk(id.text());
  reply.null_array();
  run.require_reply_room(reply);
}

group_position require_key_and_group(const collection& stream, std::string_view key, std::string_view group,
                                     std::string_view context) {
  const auto position = consumer_group{group}.position(stream);
  if (!position)
    fail("NOGROUP No such key '" + quotable(key) + "' or consumer group '" + quotable(group) + "'" +
         std::string{context});
  return *position;
}

group_position require_group(const collection& stream, std::string_view key, std::string_view group) {
  const auto position = consumer_group{group}.position(stream);
  if (!position)
    fail("NOGROUP No such consumer group '" + quotable(group) + "' for key name '" + quotable(key) + "'");
  return *position;
}

void fail_subcommand(std::string_view command, std::string_view subcommand) {
  fail("ERR unknown subcommand or wrong number of arguments for '" + std::string{subcommand} + "'. Try " +
       std::string{command} + " HELP.");
}

void commit_stream(execution& run, std::string_view key, const collection& draft, std::string_view event) {
  run.edit(key, stream_kind, event, [&](collection& stream) {
    stream = draft;
    return true;
  });
}

}  // namespace bulwark::kv
