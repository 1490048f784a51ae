// SPDX-License-Identifier: BSD-3-Clause
#include <map>

#include "foreign_data.hpp"
#include "packed_lists.hpp"
#include "src/types/consumer_group.hpp"
#include "src/words.hpp"
#include "value_reader.hpp"

namespace bulwark::kv::rdb {

namespace {

constexpr const char* damaged_stream = "a stream is inconsistent";

class block_items {
 public:
  block_items(std::string block, dialect source) : items_{read_listpack(std::move(block), source)} {}

  [[nodiscard]] bool at_end() const { return next_ == items_.size(); }
  std::string_view text() {
    require(!at_end(), damaged_stream);
    return items_[next_++];
  }
  std::uint64_t number() {
    const auto parsed = to_integer(text());
    require(parsed.has_value(), damaged_stream);
    return static_cast<std::uint64_t>(*parsed);
  }

 private:
  std::vector<std::string> items_;
  std::size_t next_ = 0;
};

stream_id read_id(input& in) { return {in.length(), in.length()}; }

std::int64_t read_time(input& in) { return std::max<std::int64_t>(in.integer(8), 0); }

/// A block starts with the field names that its entries may share. Their IDs are relative to that of the
/// block.
void read_block(input& in, collection& stream, const value_limits& limits) {
  const auto base = stream_id::from_bytes(in.string());
  block_items items{in.string(), limits.source};
  const auto expected_size = stream.ordered.size() + items.number();
  items.number();  // The number of deleted entries.
  std::vector<std::string_view> common_names;
  for (auto count = items.number(); count > 0; --count) common_names.push_back(items.text());
  require(items.number() == 0, damaged_stream);
  while (!items.at_end()) {
    const auto flags = items.number();
    const stream_id id{base.ms + items.number(), base.sequence + items.number()};
    const bool is_common = (flags & entry_has_common_fields) != 0;
    std::vector<std::string_view> words;
    for (std::uint64_t at = 0, count = is_common ? common_names.size() : items.number(); at < count; ++at) {
      words.push_back(is_common ? common_names[at] : items.text());
      words.push_back(items.text());
    }
    items.number();  // The number of items of this entry.
    if ((flags & entry_is_deleted) != 0) continue;
    require(id > last_entry_id(stream), damaged_stream);
    if (bytes_in(words) > stream_entry_bytes_max) limits.refuse("an entry of a stream has more than 4 MiB");
    append_entry(stream, id, words);
    limits.check(stream);
  }
  require(stream.ordered.size() == expected_size, damaged_stream);
}

void read_group(input& in, encoding form, collection& stream, const value_limits& limits) {
  const consumer_group group{in.string()};
  require(!group.position(stream), damaged_stream);
  group_position position{read_id(in)};
  if (form != encoding::stream_1)
    position.entries_read = static_cast<std::int64_t>(in.length());
  else
    position.advance(stream, position.last_delivered);
  group.set_position(stream, position);
  std::map<stream_id, pending_entry> unassigned;
  for (auto count = in.length(); count > 0; --count) {
    const auto id = stream_id::from_bytes(in.bytes(stream_id::size));
    unassigned[id] = {id, {}, read_time(in), static_cast<std::int64_t>(in.length())};
  }
  const auto assign = [&](std::uint64_t count, const std::string& consumer) {
    for (; count > 0; --count) {
      auto entry = unassigned.extract(stream_id::from_bytes(in.bytes(stream_id::size)));
      require(!entry.empty(), damaged_stream);
      entry.mapped().consumer = consumer;
      group.put_pending(stream, entry.mapped());
      limits.check(stream);
    }
  };
  for (auto consumers = in.length(); consumers > 0; --consumers) {
    const auto name = in.string();
    group.see(stream, name, read_time(in));
    limits.check(stream);
    if (form >= encoding::stream_3) read_time(in);  // The time of its last successful read.
    assign(in.length(), name);
  }
  // Entries that XNACK has released have no owner. Here a consumer without a name holds them until they are
  // claimed.
  if (const auto released = form >= encoding::stream_5 ? in.length() : 0; released > 0) {
    group.see(stream, "", 0);
    assign(released, "");
  }
  require(unassigned.empty(), damaged_stream);
}

}  // namespace

collection read_stream(input& in, encoding form, const value_limits& limits) {
  collection stream;
  for (auto blocks = in.length(); blocks > 0; --blocks) read_block(in, stream, limits);
  require(in.length() == stream.ordered.size(), damaged_stream);
  stream_header header{read_id(in), {}, stream.ordered.size()};
  if (form != encoding::stream_1) {
    read_id(in);  // The first ID follows from the entries.
    header.highest_deleted = read_id(in);
    header.entries_added = in.length();
  }
  require(header.last >= last_entry_id(stream), damaged_stream);
  put_header(stream, header);
  for (auto groups = in.length(); groups > 0; --groups) read_group(in, form, stream, limits);
  if (form >= encoding::stream_4) skip_stream_producers(in);
  return stream;
}

}  // namespace bulwark::kv::rdb
