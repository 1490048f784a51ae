// SPDX-License-Identifier: BSD-3-Clause
#include "consumer_group.hpp"

namespace bulwark::kv {

namespace {

/// Escapes zero bytes and appends two. The results sort like the names, and none is a prefix of another.
std::string terminated(std::string_view name) {
  std::string encoded;
  for (const char byte : name) {
    encoded += byte;
    if (byte == '\0') encoded += '\xff';
  }
  return encoded.append(2, '\0');
}

std::vector<std::string> names_after(const collection& stream, std::string_view prefix) {
  std::vector<std::string> names;
  for (const auto element : stream.index.slice(stream.index.with_prefix(prefix))) {
    auto& name = names.emplace_back();
    for (auto at = prefix.size(); at + 1 < element.size() && (element[at] != '\0' || element[at + 1] != '\0');
         ++at) {
      name += element[at];
      if (element[at] == '\0') ++at;
    }
  }
  return names;
}

std::int64_t signed_at(std::string_view bytes, std::size_t offset) {
  return static_cast<std::int64_t>(from_big_endian(bytes_after(bytes, offset)));
}

stream_id trailing_id(std::string_view element) {
  return stream_id::from_bytes(bytes_after(element, element.size() - stream_id::size));
}

pending_entry decode_pending(stream_id id, std::string_view saved) {
  return {id, std::string{bytes_after(saved, 16)}, signed_at(saved, 0), signed_at(saved, 8)};
}

/// Returns whether XDEL may have left a gap at or after this ID.
bool has_deletions_from(const collection& stream, stream_id id) {
  return !stream.ordered.empty() && header_of(stream).highest_deleted >= std::max(id, first_entry_id(stream));
}

/// Clients expect the cases in which Redis knows this number: at both ends of the stream.
std::int64_t entries_added_through(const collection& stream, stream_id id) {
  const auto header = header_of(stream);
  if (header.entries_added == 0 || id == header.last || (id < header.last && stream.ordered.empty()))
    return static_cast<std::int64_t>(header.entries_added);
  if (id > first_entry_id(stream) || has_deletions_from(stream, {})) return group_position::unknown;
  return static_cast<std::int64_t>(header.entries_added - entries_after(stream, id).size());
}

}  // namespace

void group_position::advance(const collection& stream, stream_id id) {
  if (entries_read != unknown && !has_deletions_from(stream, id))
    entries_read = static_cast<std::int64_t>(static_cast<std::uint64_t>(entries_read) + 1);
  else if (header_of(stream).entries_added != 0)
    entries_read = entries_added_through(stream, id);
  last_delivered = id;
}

std::optional<std::int64_t> group_position::lag(const collection& stream) const {
  const auto added = header_of(stream).entries_added;
  const bool is_counted =
      added != 0 && entries_read != unknown && !has_deletions_from(stream, last_delivered);
  const auto read = is_counted ? entries_read : entries_added_through(stream, last_delivered);
  if (read == unknown) return std::nullopt;
  return static_cast<std::int64_t>(added - static_cast<std::uint64_t>(read));
}

consumer_group::consumer_group(std::string_view name) : encoded_name_{terminated(name)} {}

std::string consumer_group::key(char tag, std::string_view consumer) const {
  return key(tag) + terminated(consumer);
}

std::vector<std::string> consumer_group::names_in(const collection& stream) {
  return names_after(stream, "g");
}

std::optional<group_position> consumer_group::position(const collection& stream) const {
  const auto saved = stream.index.find(key('g'));
  if (!saved) return std::nullopt;
  return group_position{stream_id::from_bytes(*saved), signed_at(*saved, stream_id::size)};
}

void consumer_group::set_position(collection& stream, const group_position& position) const {
  stream.index.put(key('g'), position.last_delivered.bytes() + big_endian(position.entries_read));
}

void consumer_group::destroy(collection& stream) const {
  for (const char tag : {'g', 'c', 'p', 'q'}) stream.index.erase(stream.index.with_prefix(key(tag)));
}

std::vector<std::string> consumer_group::consumers(const collection& stream) const {
  return names_after(stream, key('c'));
}

std::optional<std::int64_t> consumer_group::seen_at(const collection& stream,
                                                    std::string_view consumer) const {
  const auto saved = stream.index.find(key('c', consumer));
  if (!saved) return std::nullopt;
  return signed_at(*saved, 0);
}

bool consumer_group::see(collection& stream, std::string_view consumer, std::int64_t time) const {
  return stream.index.put(key('c', consumer), big_endian(time));
}

void consumer_group::remove_consumer(collection& stream, std::string_view consumer) const {
  const auto before = stream.index;
  const auto range = pending(stream, consumer);
  stream.index.erase(range);
  for (const auto element : before.slice(range)) stream.index.remove(key('p') + trailing_id(element).bytes());
  stream.index.remove(key('c', consumer));
}

rank_range consumer_group::pending(const collection& stream, std::optional<std::string_view> consumer,
                                   stream_id first, stream_id last) const {
  const auto prefix = consumer ? key('q', *consumer) : key('p');
  return {stream.index.lower_bound(prefix + first.bytes()),
          stream.index.with_prefix(prefix + last.bytes()).end};
}

pending_entry consumer_group::pending_at(const collection& stream, std::size_t rank) const {
  const auto element = stream.index.at(rank);
  if (element.starts_with('q')) return find_pending(stream, trailing_id(element)).value_or(pending_entry{});
  const auto rest = bytes_after(element, 1 + encoded_name_.size());
  return decode_pending(stream_id::from_bytes(rest), bytes_after(rest, stream_id::size));
}

std::optional<pending_entry> consumer_group::find_pending(const collection& stream, stream_id id) const {
  const auto saved = stream.index.find(key('p') + id.bytes());
  if (!saved) return std::nullopt;
  return decode_pending(id, *saved);
}

void consumer_group::put_pending(collection& stream, const pending_entry& entry) const {
  remove_pending(stream, entry.id);
  stream.index.put(key('p') + entry.id.bytes(),
                   big_endian(entry.delivered_at) + big_endian(entry.deliveries) + entry.consumer);
  stream.index.put(key('q', entry.consumer) + entry.id.bytes(), {});
}

bool consumer_group::remove_pending(collection& stream, stream_id id) const {
  const auto entry = find_pending(stream, id);
  if (!entry) return false;
  stream.index.remove(key('q', entry->consumer) + id.bytes());
  return stream.index.remove(key('p') + id.bytes());
}

}  // namespace bulwark::kv
