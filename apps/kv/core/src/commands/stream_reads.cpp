// SPDX-License-Identifier: BSD-3-Clause
#include <map>

#include "blocking.hpp"
#include "execution.hpp"
#include "rows.hpp"
#include "stream_words.hpp"

// These commands deliver the next entries of streams.
namespace bulwark::kv {

namespace {

struct read_request {
  std::size_t count = integer_max;
  std::optional<std::int64_t> timeout{};
  std::optional<std::string_view> group{};
  std::string_view consumer{};
  bool needs_acknowledgement = true;
  arguments_view keys{}, ids{};
};

read_request read_request_in(const execution& run, arguments_view arguments, bool for_group) {
  const auto require_xreadgroup = [for_group](const std::string& option) {
    if (!for_group)
      fail("ERR The " + option + " option is only supported by XREADGROUP. You called XREAD instead.");
  };
  read_request request;
  option_reader words{arguments};
  while (!words.accept("streams", 1)) {
    if (words.accept("block", 1)) {
      request.timeout =
          checked_timeout(run, integer_in(words.next(), "ERR timeout is not an integer or out of range"));
    } else if (words.accept("count", 1)) {
      const auto count = integer_in(words.next());
      request.count = count > 0 ? count : integer_max;
    } else if (words.accept("group", 2)) {
      require_xreadgroup("GROUP");
      request.group = words.next();
      request.consumer = words.next();
    } else if (words.accept("noack")) {
      require_xreadgroup("NOACK");
      request.needs_acknowledgement = false;
    } else {
      fail(syntax_error);
    }
  }
  if (words.rest().size() % 2 != 0)
    fail("ERR Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.");
  if (for_group && !request.group) fail("ERR Missing GROUP option for XREADGROUP");
  request.keys = words.take(words.rest().size() / 2);
  request.ids = words.rest();
  return request;
}

/// Collects the entries for the reply. It stops when the reply is full, so that a reader with a large backlog
/// still makes progress.
class delivery {
 public:
  delivery(execution& run, const reply_builder& reply) : run_{run}, room_{run.reply_end - reply.size()} {}

  [[nodiscard]] bool empty() const { return streams_.empty(); }
  [[nodiscard]] bool is_full() const { return is_full_; }

  void begin_stream(std::string_view key) {
    streams_.push_back({key});
    used_ += key.size() + framing_bytes;
  }

  /// Returns false if the entry does not fit. The first entry is always accepted.
  bool add(const collection& stream, stream_id id) {
    auto& current = streams_.back();
    std::string entry;
    reply_builder entry_reply{entry};
    emit_entry_with_id(run_, stream, id, entry_reply);
    used_ += entry.size();
    is_full_ = used_ > room_ && has_entries_;
    if (is_full_) {
      if (current.count == 0) streams_.pop_back();
      return false;
    }
    current.entries += entry;
    ++current.count;
    has_entries_ = true;
    return true;
  }

  void write(const read_request& request, reply_builder& reply,
             const std::vector<std::string>& resolved_ids = {}) const {
    if (empty() && request.timeout) return reply_nothing_yet(run_, *request.timeout, reply, resolved_ids);
    if (empty()) return reply.null_array();
    if (run_.spoken == protocol::resp3)
      reply.map(streams_.size());
    else
      reply.array(streams_.size());
    for (const auto& stream : streams_) {
      if (run_.spoken == protocol::resp2) reply.array(2);
      reply.bulk(stream.key);
      reply.array(stream.count);
      reply.copy(stream.entries);
    }
    run_.require_reply_room(reply);
  }

 private:
  static constexpr std::size_t framing_bytes = 20;

  struct stream_reply {
    std::string_view key;
    std::size_t count = 0;
    std::string entries{};
  };

  execution& run_;
  std::size_t room_, used_ = 0;
  bool has_entries_ = false, is_full_ = false;
  std::vector<stream_reply> streams_;
};

/// Returns the IDs that were added to the delivery.
std::vector<stream_id> deliver_after(stream_id last, std::string_view key, const collection& stream,
                                     std::size_t count, delivery& result) {
  const auto range = entries_after(stream, last).take(count);
  if (range.size() == 0 || result.is_full()) return {};
  result.begin_stream(key);
  std::vector<stream_id> ids;
  for (const auto element : stream.ordered.slice(range)) {
    const auto id = stream_id::from_bytes(element);
    if (!result.add(stream, id)) break;
    ids.push_back(id);
  }
  return ids;
}

void xread(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto request = read_request_in(run, arguments, false);
  delivery result{run, reply};
  std::vector<std::string> resolved_ids;  // In later attempts, `$` must keep the meaning that it has now.
  for (std::size_t at = 0; at < request.keys.size(); ++at) {
    const auto& stream = awaited(run, request.keys[at], stream_kind);
    if (request.ids[at] == ">")
      fail(
          "ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> "
          "option.");
    const auto last = request.ids[at] == "$" ? header_of(stream).last : id_in(request.ids[at]);
    resolved_ids.push_back(last.text());
    deliver_after(last, request.keys[at], stream, request.count, result);
  }
  result.write(request, reply, resolved_ids);
}

/// Keeps the changes of XREADGROUP within its budget. Each record of a group repeats the names of the group
/// and the consumer, so the changes can be far larger than the command and its reply.
class group_changes {
 public:
  group_changes(execution& run, const read_request& request)
      : run_{run}, name_bytes_{request.group->size() + request.consumer.size()} {}

  /// Returns how many new entries to deliver. A full store delivers those that it has room to track, so that
  /// consumers can empty it whatever their COUNT is. Only the first entry of a command may be refused.
  [[nodiscard]] std::size_t affordable(std::size_t wanted, bool is_first) const {
    if (run_.has_room_for(0)) return wanted;
    // The record of a consumer is smaller than the two of a pending entry, and each entry may need one.
    constexpr std::size_t overhead_bytes = 96;
    const auto used = 2 * static_cast<std::uint64_t>(std::max<std::int64_t>(growth_, 0));
    const auto fitting = run_.budget.room(run_.state.bytes() + used) / (4 * name_bytes_ + overhead_bytes);
    return std::min<std::size_t>(wanted, std::max<std::size_t>(fitting, is_first ? 1 : 0));
  }

  /// Calls `change`, which writes a record to the draft of a stream.
  void apply(const collection& draft, const auto& change) {
    run_.traverse_text(name_bytes_);
    growth_ -= static_cast<std::int64_t>(draft.bytes());
    change();
    growth_ += static_cast<std::int64_t>(draft.bytes());
    if (growth_ > 0) run_.require_memory(static_cast<std::uint64_t>(growth_));
  }

 private:
  execution& run_;
  std::size_t name_bytes_;
  std::int64_t growth_ = 0;
};

/// Returns whether anything was delivered.
bool deliver_new(const read_request& request, std::string_view key, collection& stream, std::int64_t now,
                 delivery& result, group_changes& changes) {
  const consumer_group group{*request.group};
  auto position = require_group(stream, key, *request.group);
  const auto count =
      request.needs_acknowledgement ? changes.affordable(request.count, result.empty()) : request.count;
  const auto ids = deliver_after(position.last_delivered, key, stream, count, result);
  for (const auto id : ids) {
    position.advance(stream, id);
    if (request.needs_acknowledgement)
      changes.apply(stream, [&] { group.put_pending(stream, {id, std::string{request.consumer}, now}); });
  }
  changes.apply(stream, [&] { group.set_position(stream, position); });
  return !ids.empty();
}

void deliver_again(const read_request& request, stream_id last, collection& stream, std::int64_t now,
                   delivery& result, group_changes& changes) {
  const consumer_group group{*request.group};
  const auto range = group.pending(stream, request.consumer, last.next()).take(request.count);
  for (auto rank = range.begin; rank < range.end; ++rank) {
    auto entry = group.pending_at(stream, rank);
    if (!result.add(stream, entry.id)) return;
    changes.apply(stream, [&] {
      if (!stream.ordered.find(entry.id.bytes())) return;
      entry.delivered_at = now;
      entry.deliveries = std::min(entry.deliveries, integer_max - 1) + 1;
      group.put_pending(stream, entry);
    });
  }
}

const collection& stream_with_group(execution& run, std::string_view key, std::string_view group) {
  const auto& stream = awaited(run, key, stream_kind);
  if (run.header.blocking == blocking_mode::after_waiting && !consumer_group{group}.position(stream))
    fail(stream.empty() ? "UNBLOCKED the stream key no longer exists"
                        : "NOGROUP the consumer group this client was blocked on no longer exists");
  require_key_and_group(stream, key, group, " in XREADGROUP with GROUP option");
  return stream;
}

void xreadgroup(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto request = read_request_in(run, arguments, true);
  delivery result{run, reply};
  std::map<std::string_view, collection> drafts;
  group_changes changes{run, request};
  for (std::size_t at = 0; at < request.keys.size(); ++at) {
    const auto key = request.keys[at];
    run.traverse_text(request.group->size() + request.consumer.size());
    auto draft = drafts.contains(key) ? drafts[key] : stream_with_group(run, key, *request.group);
    if (request.ids[at] == "$")
      fail(
          "ERR The $ ID is meaningless in the context of XREADGROUP: you want to read the history of this "
          "consumer by specifying a proper ID, or use the > ID to get new messages. The $ ID would just "
          "return an empty result set.");
    const auto last = request.ids[at] == ">" ? stream_id::highest() : id_in(request.ids[at]);
    if (last != stream_id::highest() && !result.is_full()) {
      result.begin_stream(key);
      deliver_again(request, last, draft, run.unix_ms(), result, changes);
    } else if (!deliver_new(request, key, draft, run.unix_ms(), result, changes)) {
      continue;
    }
    drafts[key] = std::move(draft);
  }
  result.write(request, reply);
  std::set<std::string_view> with_new_consumer;
  for (auto& entry : drafts)
    changes.apply(entry.second, [&] {
      if (consumer_group{*request.group}.see(entry.second, request.consumer, run.unix_ms()))
        with_new_consumer.insert(entry.first);
    });
  for (const auto& [key, draft] : drafts)
    commit_stream(run, key, draft, with_new_consumer.contains(key) ? "xgroup-createconsumer" : "");
}

}  // namespace

command_rows stream_read_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"xread",      id{182}, read,  -4, 0, 0, 0, false, true, "Returns the entries after given IDs, and can wait for them", v3 | on_streams | blocking, xread, nullptr, "RO access", more::after_streams},
    {"xreadgroup", id{183}, write, -7, 0, 0, 0, false, true, "Delivers entries to a consumer of a group, and can wait for them", v3 | on_streams | blocking, xreadgroup, nullptr, "RO access", more::after_streams},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
