// SPDX-License-Identifier: BSD-3-Clause
#include "execution.hpp"
#include "rows.hpp"
#include "stream_words.hpp"

// XINFO describes streams, groups and consumers.
namespace bulwark::kv {

namespace {

class stream_description {
 public:
  stream_description(execution& run, std::string_view key, reply_builder& reply)
      : run_{run}, reply_{reply}, stream_{run.read(key, stream_kind)} {
    if (stream_.empty()) fail(no_such_key);
  }

  void summary() {
    reply_.map(10);
    header();
    number("groups", std::ssize(consumer_group::names_in(stream_)));
    entry("first-entry", 0);
    entry("last-entry", stream_.ordered.size() - 1);
  }

  void details(std::size_t count) {
    reply_.map(9);
    header();
    reply_.bulk("entries");
    emit_entries(run_, stream_, stream_.ordered.ranks().take(count), reply_);
    reply_.bulk("groups");
    for (const auto& name : begin_list(consumer_group::names_in(stream_))) {
      const consumer_group group{name};
      reply_.map(7);
      text("name", name);
      progress(group);
      pending(group, std::nullopt, count);
      reply_.bulk("consumers");
      for (const auto& consumer : begin_list(group.consumers(stream_))) {
        reply_.map(4);
        text("name", consumer);
        number("seen-time", group.seen_at(stream_, consumer));
        pending(group, consumer, count);
      }
    }
  }

  void groups() {
    for (const auto& name : begin_list(consumer_group::names_in(stream_))) {
      const consumer_group group{name};
      reply_.map(6);
      text("name", name);
      number("consumers", std::ssize(group.consumers(stream_)));
      number("pending", std::ssize(group.pending(stream_)));
      progress(group);
    }
  }

  void consumers(std::string_view key, std::string_view group_name) {
    require_group(stream_, key, group_name);
    const consumer_group group{group_name};
    for (const auto& name : begin_list(group.consumers(stream_))) {
      reply_.map(3);
      text("name", name);
      number("pending", std::ssize(group.pending(stream_, name)));
      number("idle", std::max<std::int64_t>(run_.unix_ms() - group.seen_at(stream_, name).value_or(0), 0));
    }
  }

 private:
  std::vector<std::string> begin_list(std::vector<std::string> names) {
    reply_.array(names.size());
    return names;
  }

  void text(std::string_view name, std::string_view value) {
    reply_.bulk(name);
    run_.emit(reply_, value);
  }

  void number(std::string_view name, std::optional<std::int64_t> value) {
    reply_.bulk(name);
    if (value)
      reply_.integer(*value);
    else
      reply_.null();
  }

  void entry(std::string_view name, std::size_t rank) {
    reply_.bulk(name);
    if (stream_.ordered.empty()) return reply_.null();
    emit_entry(run_, stream_.ordered.at(rank), reply_);
  }

  void header() {
    const auto saved = header_of(stream_);
    const auto length = std::ssize(stream_.ordered);
    number("length", length);
    // There is no radix tree, but clients require these fields. They estimate the tree that Redis would have.
    number("radix-tree-keys", (length + 99) / 100);
    number("radix-tree-nodes", (length + 99) / 100 + 1);
    text("last-generated-id", saved.last.text());
    text("max-deleted-entry-id", saved.highest_deleted.text());
    number("entries-added", saved.entries_added);
    text("recorded-first-entry-id", first_entry_id(stream_).text());
  }

  void progress(const consumer_group& group) {
    const auto position = group.position(stream_).value_or(group_position{});
    text("last-delivered-id", position.last_delivered.text());
    number("entries-read", position.entries_read == group_position::unknown
                               ? std::nullopt
                               : std::optional{position.entries_read});
    number("lag", position.lag(stream_));
  }

  void pending(const consumer_group& group, std::optional<std::string_view> consumer, std::size_t count) {
    const auto all = group.pending(stream_, consumer);
    const auto shown = all.take(count);
    number("pel-count", std::ssize(all));
    reply_.bulk("pending");
    reply_.array(shown.size());
    for (auto rank = shown.begin; rank < shown.end; ++rank) {
      const auto listed = group.pending_at(stream_, rank);
      reply_.array(consumer ? 3 : 4);
      run_.emit(reply_, listed.id.text());
      if (!consumer) reply_.bulk(listed.consumer);
      reply_.integer(listed.delivered_at);
      reply_.integer(listed.deliveries);
    }
  }

  execution& run_;
  reply_builder& reply_;
  const collection& stream_;
};

void describe_stream(execution& run, arguments_view arguments, reply_builder& reply) {
  constexpr std::int64_t default_count = 10;
  stream_description description{run, arguments[0], reply};
  option_reader options{arguments.subspan(1)};
  if (options.empty()) return description.summary();
  auto count = default_count;
  if (options.accept("full") && options.rest().size() == 2 && options.accept("count"))
    count = integer_in(options.next());
  if (!options.empty()) fail_subcommand("XINFO", "stream");
  if (count < 0) count = default_count;
  description.details(count == 0 ? integer_max : count);
}

void describe_groups(execution& run, arguments_view arguments, reply_builder& reply) {
  stream_description{run, arguments[0], reply}.groups();
}

void describe_consumers(execution& run, arguments_view arguments, reply_builder& reply) {
  stream_description{run, arguments[0], reply}.consumers(arguments[0], arguments[1]);
}

}  // namespace

command_rows stream_info_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"xinfo",           other,   local, -2, 0, 0, 0, false, false, "Describes a stream", typed | container},
    {"xinfo|stream",    id{193}, read,  -3, 2, 2, 1, false, true, "Returns the counters of a stream, and with FULL its content", v3 | on_streams, describe_stream, nullptr, "RO access"},
    {"xinfo|groups",    id{194}, read,  3,  2, 2, 1, false, true, "Lists the groups of a stream", v3 | on_streams, describe_groups, nullptr, "RO access"},
    {"xinfo|consumers", id{195}, read,  4,  2, 2, 1, false, true, "Lists the consumers of a group", v3 | on_streams, describe_consumers, nullptr, "RO access"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
