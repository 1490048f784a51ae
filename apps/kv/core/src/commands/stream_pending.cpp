// SPDX-License-Identifier: BSD-3-Clause
#include "execution.hpp"
#include "rows.hpp"
#include "stream_words.hpp"

// These commands acknowledge, list and claim the pending entries of consumer groups.
namespace bulwark::kv {

namespace {

std::int64_t idle_ms(const execution& run, const pending_entry& entry) {
  return std::max<std::int64_t>(run.unix_ms() - entry.delivered_at, 0);
}

void xack(execution& run, arguments_view arguments, reply_builder& reply) {
  const consumer_group group{arguments[1]};
  if (!group.position(run.look(arguments[0], stream_kind))) return reply.integer(0);
  const auto ids = ids_in(arguments.subspan(2));
  run.walked += ids.size();
  run.traverse_text(ids.size() * arguments[1].size());
  reply.integer(run.edit(arguments[0], stream_kind, {}, [&](collection& stream) {
    return std::ranges::count_if(ids, [&](stream_id id) { return group.remove_pending(stream, id); });
  }));
}

void summarize_pending(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto& stream = run.read(arguments[0], stream_kind);
  require_key_and_group(stream, arguments[0], arguments[1]);
  const consumer_group group{arguments[1]};
  const auto pending = group.pending(stream);
  reply.array(4);
  reply.integer(std::ssize(pending));
  if (pending.size() == 0) {
    reply.null();
    reply.null();
    return reply.null_array();
  }
  for (const auto rank : {pending.begin, pending.end - 1})
    reply.bulk(group.pending_at(stream, rank).id.text());
  auto consumers = group.consumers(stream);
  run.traverse(consumers.size());
  std::erase_if(consumers, [&](const std::string& name) { return group.pending(stream, name).size() == 0; });
  reply.array(consumers.size());
  for (const auto& name : consumers) {
    reply.array(2);
    run.emit(reply, name);
    run.emit(reply, std::to_string(group.pending(stream, name).size()));
  }
}

void xpending(execution& run, arguments_view arguments, reply_builder& reply) {
  if (arguments.size() == 2) return summarize_pending(run, arguments, reply);
  if (arguments.size() < 5 || arguments.size() > 8) fail(syntax_error);
  option_reader words{arguments.subspan(2)};
  const auto idle_min = words.accept("idle") ? integer_in(words.next()) : 0;
  const auto bounds = words.take(2);
  const auto count = integer_in(words.next());
  const auto first = range_start_in(bounds[0]);
  const auto last = range_end_in(bounds[1]);
  const auto& stream = run.read(arguments[0], stream_kind);
  require_key_and_group(stream, arguments[0], arguments[1]);
  const consumer_group group{arguments[1]};
  const auto range =
      group.pending(stream, words.empty() ? std::nullopt : std::optional{words.next()}, first, last);
  std::string listed;
  reply_builder list{listed};
  std::int64_t found = 0;
  for (auto rank = range.begin; rank < range.end && found < count; ++rank, run.traverse(1)) {
    const auto entry = group.pending_at(stream, rank);
    if (idle_ms(run, entry) < idle_min) continue;
    ++found;
    list.array(4);
    list.bulk(entry.id.text());
    list.bulk(entry.consumer);
    list.integer(idle_ms(run, entry));
    list.integer(entry.deliveries);
    run.require_reply_room(reply, listed.size());
  }
  reply.array(found);
  reply.copy(listed);
}

struct claim_options {
  std::int64_t idle_min = 0;
  std::int64_t delivered_at = -1;  ///< A negative value means now.
  std::int64_t deliveries = -1;    ///< A negative value keeps counting.
  bool is_forced = false;
  bool returns_only_ids = false;
};

/// Transfers pending entries to a consumer. Nothing changes in the store before commit().
class claim {
 public:
  /// The first arguments are the key, the group and the consumer.
  claim(execution& run, arguments_view arguments)
      : group{arguments[1]},
        draft{run.look(arguments[0], stream_kind)},
        position{require_key_and_group(draft, arguments[0], arguments[1])},
        run_{run},
        key_{arguments[0]},
        consumer_{arguments[2]},
        name_bytes_{arguments[1].size() + consumer_.size()} {}

  void take(stream_id id) {
    run_.traverse(1);
    run_.traverse_text(name_bytes_);
    if (!draft.ordered.find(id.bytes())) {
      if (group.remove_pending(draft, id)) deleted.push_back(id);
      return;
    }
    const auto pending = group.find_pending(draft, id);
    if (pending) run_.traverse_text(pending->consumer.size());
    if (pending ? idle_ms(run_, *pending) < options.idle_min : !options.is_forced) return;
    auto deliveries = pending ? pending->deliveries : 1;
    if (options.deliveries >= 0)
      deliveries = options.deliveries;
    else if (!options.returns_only_ids && deliveries < integer_max)
      ++deliveries;
    const auto time =
        options.delivered_at < 0 ? run_.unix_ms() : std::min(options.delivered_at, run_.unix_ms());
    group.put_pending(draft, {id, std::string{consumer_}, time, deliveries});
    run_.require_memory(draft.bytes(), original_bytes_);
    claimed.push_back(id);
  }

  void emit_claimed(reply_builder& reply) const {
    reply.array(claimed.size());
    for (const auto id : claimed) {
      if (options.returns_only_ids)
        run_.emit(reply, id.text());
      else
        emit_entry_with_id(run_, draft, id, reply);
    }
  }

  void commit() {
    group.set_position(draft, position);
    const bool is_new = !claimed.empty() && group.see(draft, consumer_, run_.unix_ms());
    commit_stream(run_, key_, draft, is_new ? "xgroup-createconsumer" : "");
  }

  const consumer_group group;
  collection draft;
  group_position position;
  claim_options options;
  std::vector<stream_id> claimed, deleted;

 private:
  execution& run_;
  std::string_view key_, consumer_;
  std::size_t name_bytes_;
  std::size_t original_bytes_ = draft.bytes();
};

void xclaim(execution& run, arguments_view arguments, reply_builder& reply) {
  claim transfer{run, arguments};
  auto& options = transfer.options;
  option_reader words{arguments.subspan(3)};
  const auto number = [&words](const std::string& name) {
    return integer_in(words.next(), "ERR Invalid " + name + " argument for XCLAIM");
  };
  options.idle_min = number("min-idle-time");
  std::vector<stream_id> ids;
  while (!words.empty() && to_stream_id(words.rest()[0])) ids.push_back(id_in(words.next()));
  stream_id last;
  while (!words.empty()) {
    if (words.accept("force"))
      options.is_forced = true;
    else if (words.accept("justid"))
      options.returns_only_ids = true;
    else if (words.accept("idle", 1))
      options.delivered_at = run.unix_ms() - std::max<std::int64_t>(number("IDLE option"), 0);
    else if (words.accept("time", 1))
      options.delivered_at = number("TIME option");
    else if (words.accept("retrycount", 1))
      options.deliveries = number("RETRYCOUNT option");
    else if (words.accept("lastid", 1))
      last = id_in(words.next());
    else
      fail("ERR Unrecognized XCLAIM option '" + quotable(words.next()) + "'");
  }
  transfer.position.last_delivered = std::max(transfer.position.last_delivered, last);
  for (const auto id : ids) transfer.take(id);
  transfer.emit_claimed(reply);
  transfer.commit();
}

void xautoclaim(execution& run, arguments_view arguments, reply_builder& reply) {
  constexpr std::string_view invalid_count = "ERR COUNT must be > 0";
  constexpr std::size_t examined_per_result = 10;
  claim_options options{integer_in(arguments[3], "ERR Invalid min-idle-time argument for XAUTOCLAIM")};
  const auto first = range_start_in(arguments[4]);
  std::size_t count = 100;
  for (option_reader words{arguments.subspan(5)}; !words.empty();) {
    if (is_second_of(words.next(), "justid", "count"))
      count = count_in(words.next(), 1, invalid_count);
    else
      options.returns_only_ids = true;
    if (count > integer_max / stream_id::size) fail(invalid_count);
  }
  claim transfer{run, arguments};
  transfer.options = options;
  const auto before = transfer.draft;
  auto rest = transfer.group.pending(before, std::nullopt, first);
  const auto end = rest.take(count * examined_per_result).end;
  for (; rest.begin < end && transfer.claimed.size() + transfer.deleted.size() < count; ++rest.begin)
    transfer.take(transfer.group.pending_at(before, rest.begin).id);
  reply.array(3);
  reply.bulk(rest.size() == 0 ? "0-0" : transfer.group.pending_at(before, rest.begin).id.text());
  transfer.emit_claimed(reply);
  reply.array(transfer.deleted.size());
  for (const auto id : transfer.deleted) reply.bulk(id.text());
  run.require_reply_room(reply);
  transfer.commit();
}

}  // namespace

command_rows stream_pending_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"xack",       id{189}, write, -4, 1, 1, 1, false, false, "Acknowledges pending entries", v3 | on_streams | fast, xack, nullptr, "RW update"},
    {"xpending",   id{190}, read,  -3, 1, 1, 1, false, true, "Summarizes or lists the pending entries of a group", v3 | on_streams, xpending, nullptr, "RO access"},
    {"xclaim",     id{191}, write, -6, 1, 1, 1, false, true, "Transfers pending entries to a consumer", v3 | on_streams | fast, xclaim, nullptr, "RW update"},
    {"xautoclaim", id{192}, write, -6, 1, 1, 1, false, true, "Transfers the next idle entries to a consumer", v3 | on_streams | fast, xautoclaim, nullptr, "RW delete"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
