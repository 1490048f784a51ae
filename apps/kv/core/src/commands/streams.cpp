// SPDX-License-Identifier: BSD-3-Clause
#include "config.hpp"
#include "execution.hpp"
#include "members.hpp"
#include "rows.hpp"
#include "stream_words.hpp"

// These commands add, list and remove the entries of streams.
namespace bulwark::kv {

namespace {

struct trim_options {
  std::optional<std::size_t> length_max{};
  std::optional<stream_id> lowest_id{};
  std::optional<std::size_t> limit{};
  bool is_approximate = false;

  [[nodiscard]] bool trims() const { return length_max || lowest_id; }

  /// Returns false if the next word is not an option for trimming.
  bool read(option_reader& words) {
    if (words.accept("limit", 1)) {
      limit = non_negative(words.next(), "LIMIT");
      return true;
    }
    const bool by_length = words.accept("maxlen", 1);
    if (!by_length && !words.accept("minid", 1)) return false;
    if (trims()) fail("ERR syntax error, MAXLEN and MINID options at the same time are not compatible");
    is_approximate = !words.accept("=", 1) && words.accept("~", 1);
    if (by_length)
      length_max = non_negative(words.next(), "MAXLEN");
    else
      lowest_id = id_in(words.next());
    return true;
  }

  void validate(bool must_trim) const {
    if (limit.value_or(0) != 0 && !trims())
      fail("ERR syntax error, LIMIT cannot be used without specifying a trimming strategy");
    if (must_trim && !trims()) fail("ERR syntax error, XTRIM must be called with a trimming strategy");
    if (limit && !is_approximate) fail("ERR syntax error, LIMIT cannot be used without the special ~ option");
  }

  static std::size_t non_negative(std::string_view word, const std::string& option) {
    const auto number = integer_in(word);
    if (number < 0) fail("ERR The " + option + " argument must be >= 0.");
    return number;
  }
};

/// Rounds a number of entries down to whole blocks of about the size that Redis has, and applies the limit.
std::size_t whole_blocks(const execution& run, const collection& stream, std::size_t excess,
                         std::optional<std::size_t> limit) {
  const auto& entries = stream.ordered;
  const std::size_t entries_max = encoding_setting(*run.state.settings, "stream-node-max-entries");
  const std::size_t bytes_max = encoding_setting(*run.state.settings, "stream-node-max-bytes");
  if (const auto most = limit.value_or(100 * entries_max); most != 0) excess = std::min(excess, most);
  if (excess == entries.size()) return excess;
  const auto removed_earlier = header_of(stream).entries_added - entries.size();
  std::size_t removed = 0, passed = 0, block_bytes = 0;
  for (const auto entry : entries.slice({0, excess})) {
    ++passed;
    block_bytes += entry.size();
    const bool ends_block = (entries_max != 0 && (removed_earlier + passed) % entries_max == 0) ||
                            (bytes_max != 0 && block_bytes >= bytes_max);
    if (!ends_block) continue;
    removed = passed;
    block_bytes = 0;
  }
  return removed;
}

std::int64_t trim_stream(execution& run, std::string_view key, const trim_options& options) {
  return run.edit(key, stream_kind, "xtrim", [&](collection& stream) {
    auto& entries = stream.ordered;
    auto excess = options.lowest_id ? entries.lower_bound(options.lowest_id->bytes())
                                    : entries.ranks().skip(*options.length_max).size();
    if (options.is_approximate) excess = whole_blocks(run, stream, excess, options.limit);
    entries.erase({0, excess});
    return static_cast<std::int64_t>(excess);
  });
}

/// An ID of XADD: `*`, `ms-*`, or a complete one.
struct requested_id {
  explicit requested_id(std::string_view word)
      : has_time{word != "*"}, has_sequence{has_time && !word.ends_with("-*")} {
    if (has_sequence)
      given = id_in(word);
    else if (has_time)
      given = id_in(std::string{word.substr(0, word.size() - 1)} + '0');
  }

  [[nodiscard]] stream_id after(stream_id last, std::int64_t unix_ms) const {
    if (last == stream_id::highest())
      fail("ERR The stream has exhausted the last possible ID, unable to add more items");
    if (!has_time)
      return std::max(stream_id{static_cast<std::uint64_t>(std::max<std::int64_t>(unix_ms, 0))}, last.next());
    const auto id = !has_sequence && given.ms == last.ms ? stream_id{last.ms, last.sequence + 1} : given;
    if (id <= last) fail("ERR The ID specified in XADD is equal or smaller than the target stream top item");
    return id;
  }

  bool has_time, has_sequence;
  stream_id given;
};

void xadd(execution& run, arguments_view arguments, reply_builder& reply) {
  option_reader words{arguments.subspan(1)};
  trim_options trimming;
  bool creates = true;
  while (true) {
    if (words.accept("nomkstream"))
      creates = false;
    else if (!trimming.read(words))
      break;
  }
  const requested_id id{words.empty() ? "*" : words.next()};
  trimming.validate(false);
  if (words.empty() || words.rest().size() % 2 != 0) fail_arity("xadd");
  if (id.has_sequence && id.given == stream_id{})
    fail("ERR The ID specified in XADD must be greater than 0-0");
  if (bytes_in(words.rest()) > stream_entry_bytes_max)
    fail(run.limit_error("ERR an entry of a stream has at most 4 MiB"));
  const auto& existing = run.look(arguments[0], stream_kind);
  if (existing.empty() && !creates) return reply.null();
  auto header = header_of(existing);
  header.last = id.after(header.last, run.unix_ms());
  ++header.entries_added;
  run.edit(arguments[0], stream_kind, "xadd", [&](collection& stream) {
    append_entry(stream, header.last, words.rest());
    put_header(stream, header);
    return true;
  });
  if (trimming.trims()) trim_stream(run, arguments[0], trimming);
  reply.bulk(header.last.text());
}

void xtrim(execution& run, arguments_view arguments, reply_builder& reply) {
  trim_options trimming;
  for (option_reader words{arguments.subspan(1)}; !words.empty();)
    if (!trimming.read(words)) fail(syntax_error);
  trimming.validate(true);
  reply.integer(trim_stream(run, arguments[0], trimming));
}

template <bool IsReversed>
void xrange(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto first = range_start_in(arguments[IsReversed ? 2 : 1]);
  const auto last = range_end_in(arguments[IsReversed ? 1 : 2]);
  auto count = integer_max;
  option_reader options{arguments.subspan(3)};
  while (options.accept("count", 1)) count = integer_in(options.next());
  options.require_end();
  const auto& stream = run.read(arguments[0], stream_kind);
  if (count <= 0 && !stream.empty()) return reply.null_array();
  emit_entries(run, stream, entries_between(stream, first, last).take(count, IsReversed), reply, IsReversed);
}

void xdel(execution& run, arguments_view arguments, reply_builder& reply) {
  if (run.look(arguments[0], stream_kind).empty()) return reply.integer(0);
  const auto ids = ids_in(arguments.subspan(1));
  run.walked += ids.size();
  reply.integer(run.edit(arguments[0], stream_kind, "xdel", [&](collection& stream) {
    const auto before = std::ssize(stream.ordered);
    auto header = header_of(stream);
    for (const auto id : ids)
      if (stream.ordered.remove(id.bytes())) header.highest_deleted = std::max(header.highest_deleted, id);
    put_header(stream, header);
    return before - std::ssize(stream.ordered);
  }));
}

void xsetid(execution& run, arguments_view arguments, reply_builder& reply) {
  const auto last = id_in(arguments[1]);
  std::optional<std::int64_t> added;
  stream_id deleted;
  for (option_reader options{arguments.subspan(2)}; !options.empty();) {
    if (is_second_of(options.next(), "entriesadded", "maxdeletedid"))
      deleted = id_in(options.next());
    else
      added = integer_in(options.next());
    if (added.value_or(0) < 0) fail("ERR entries_added must be positive");
    if (last < deleted)
      fail("ERR The ID specified in XSETID is smaller than the provided max_deleted_entry_id");
  }
  auto draft = run.look(arguments[0], stream_kind);
  if (draft.empty()) fail(no_such_key);
  if (last < last_entry_id(draft))
    fail("ERR The ID specified in XSETID is smaller than the target stream top item");
  if (added && *added < std::ssize(draft.ordered))
    fail("ERR The entries_added specified in XSETID is smaller than the target stream length");
  auto header = header_of(draft);
  header.last = last;
  if (added) header.entries_added = *added;
  if (deleted != stream_id{}) header.highest_deleted = deleted;
  put_header(draft, header);
  commit_stream(run, arguments[0], draft, "xsetid");
  reply.status("OK");
}

}  // namespace

command_rows stream_rows() {
  using namespace columns;
  // clang-format off
  static constexpr auto rows = std::to_array<command_spec>({
    {"xadd",      id{175}, write, -5, 1, 1, 1, true, false, "Appends an entry to a stream", v3 | on_streams | fast, xadd, nullptr, "RW update"},
    {"xlen",      id{176}, read,  2,  1, 1, 1, false, false, "Counts the entries of a stream", v3 | on_streams | fast, count_members<stream_kind>, nullptr, "RO"},
    {"xrange",    id{177}, read,  -4, 1, 1, 1, false, true, "Returns the entries between two IDs", v3 | on_streams, xrange<false>, nullptr, "RO access"},
    {"xrevrange", id{178}, read,  -4, 1, 1, 1, false, true, "Works like XRANGE, in descending order", v3 | on_streams, xrange<true>, nullptr, "RO access"},
    {"xdel",      id{179}, write, -3, 1, 1, 1, false, false, "Deletes entries", v3 | on_streams | fast, xdel, nullptr, "RW delete"},
    {"xtrim",     id{180}, write, -4, 1, 1, 1, false, false, "Deletes the oldest entries", v3 | on_streams, xtrim, nullptr, "RW delete"},
    {"xsetid",    id{181}, write, -3, 1, 1, 1, true, false, "Sets the last ID of a stream", v3 | on_streams | fast, xsetid, nullptr, "RW update"},
  });
  // clang-format on
  return rows;
}

}  // namespace bulwark::kv
