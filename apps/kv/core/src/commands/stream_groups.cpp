// SPDX-License-Identifier: BSD-3-Clause
#include "execution.hpp"
#include "rows.hpp"
#include "stream_words.hpp"

// These commands manage consumer groups.
namespace bulwark::kv {

namespace {

collection draft_for_xgroup(execution& run, std::string_view key, bool creates = false) {
  auto draft = run.look(key, stream_kind);
  if (!draft.empty()) return draft;
  if (!creates)
    fail(
        "ERR The XGROUP subcommand requires the key to exist. Note that for CREATE you may want to use the "
        "MKSTREAM option to create an empty stream automatically.");
  put_header(draft, {});
  return draft;
}

/// Implements CREATE and SETID.
template <bool IsNew>
void position_group(execution& run, arguments_view arguments, reply_builder& reply) {
  group_position position;
  bool creates_stream = false;
  for (option_reader options{arguments.subspan(3)}; !options.empty();) {
    if (IsNew && options.accept("mkstream"))
      creates_stream = true;
    else if (options.accept("entriesread", 1))
      position.entries_read = integer_in(options.next());
    else
      fail_subcommand("XGROUP", IsNew ? "create" : "setid");
    if (position.entries_read < group_position::unknown)
      fail("ERR value for ENTRIESREAD must be positive or -1");
  }
  auto draft = draft_for_xgroup(run, arguments[0], creates_stream);
  if (!IsNew) require_group(draft, arguments[0], arguments[1]);
  if (arguments[2] == "$")
    position.last_delivered = header_of(draft).last;
  else
    position.last_delivered =
        IsNew || arguments[2].starts_with('(') ? id_in(arguments[2]) : range_start_in(arguments[2]);
  const consumer_group group{arguments[1]};
  if (IsNew && group.position(draft)) fail("BUSYGROUP Consumer Group name already exists");
  group.set_position(draft, position);
  commit_stream(run, arguments[0], draft, IsNew ? "xgroup-create" : "xgroup-setid");
  run.wake_waiters(arguments[0]);
  reply.status("OK");
}

void destroy_group(execution& run, arguments_view arguments, reply_builder& reply) {
  auto draft = draft_for_xgroup(run, arguments[0]);
  const consumer_group group{arguments[1]};
  if (!group.position(draft)) return reply.integer(0);
  group.destroy(draft);
  commit_stream(run, arguments[0], draft, "xgroup-destroy");
  run.wake_waiters(arguments[0]);
  reply.integer(1);
}

void create_consumer(execution& run, arguments_view arguments, reply_builder& reply) {
  auto draft = draft_for_xgroup(run, arguments[0]);
  require_group(draft, arguments[0], arguments[1]);
  const bool is_new = consumer_group{arguments[1]}.see(draft, arguments[2], run.unix_ms());
  if (is_new) commit_stream(run, arguments[0], draft, "xgroup-createconsumer");
  reply.integer(is_new);
}

void delete_consumer(execution& run, arguments_view arguments, reply_builder& reply) {
  auto draft = draft_for_xgroup(run, arguments[0]);
  require_group(draft, arguments[0], arguments[1]);
  const consumer_group group{arguments[1]};
  const auto pending = group.pending(draft, arguments[2]);
  reply.integer(std::ssize(pending));
  if (!group.seen_at(draft, arguments[2])) return;
  run.walked += pending.size();
  group.remove_consumer(draft, arguments[2]);
  commit_stream(run, arguments[0], draft, "xgroup-delconsumer");
}

}  // namespace

command_rows stream_group_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"xgroup",                other,   local, -2, 0, 0, 0, false, false, "Manages consumer groups", typed | container},
    {"xgroup|create",         id{184}, write, -5, 2, 2, 1, true, false, "Creates a group", v3 | on_streams, position_group<true>, nullptr, "RW insert"},
    {"xgroup|setid",          id{185}, write, -5, 2, 2, 1, false, false, "Sets the ID after which a group reads", v3 | on_streams, position_group<false>, nullptr, "RW update"},
    {"xgroup|destroy",        id{186}, write, 4,  2, 2, 1, false, false, "Deletes a group", v3 | on_streams, destroy_group, nullptr, "RW delete"},
    {"xgroup|createconsumer", id{187}, write, 5,  2, 2, 1, true, false, "Adds a consumer to a group", v3 | on_streams, create_consumer, nullptr, "RW insert"},
    {"xgroup|delconsumer",    id{188}, write, 5,  2, 2, 1, false, false, "Deletes a consumer and its pending entries", v3 | on_streams, delete_consumer, nullptr, "RW delete"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
