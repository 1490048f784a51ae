// SPDX-License-Identifier: BSD-3-Clause
#pragma once

#include "stream.hpp"

namespace bulwark::kv {

struct group_position {
  static constexpr std::int64_t unknown = -1;

  stream_id last_delivered{};
  std::int64_t entries_read = unknown;

  /// Records the delivery of the next entry.
  void advance(const collection& stream, stream_id id);
  /// Returns the number of undelivered entries, unless deletions have made it unknown.
  [[nodiscard]] std::optional<std::int64_t> lag(const collection& stream) const;
};

/// An entry that was delivered and not acknowledged. All times are Unix times in milliseconds.
struct pending_entry {
  stream_id id{};
  std::string consumer{};
  std::int64_t delivered_at = 0;
  std::int64_t deliveries = 1;
};

/// Gives access to the records of one group in the index of a stream. The first byte of a key says what the
/// record is: `g` the group, `c` a consumer, `p` a pending entry, and `q` a pending entry among those of its
/// consumer.
class consumer_group {
 public:
  explicit consumer_group(std::string_view name);

  [[nodiscard]] static std::vector<std::string> names_in(const collection& stream);

  /// Returns nullopt if the group does not exist.
  [[nodiscard]] std::optional<group_position> position(const collection& stream) const;
  void set_position(collection& stream, const group_position& position) const;
  void destroy(collection& stream) const;

  [[nodiscard]] std::vector<std::string> consumers(const collection& stream) const;
  /// Returns nullopt if the consumer does not exist.
  [[nodiscard]] std::optional<std::int64_t> seen_at(const collection& stream,
                                                    std::string_view consumer) const;
  /// Returns whether the consumer is new.
  bool see(collection& stream, std::string_view consumer, std::int64_t time) const;
  /// Also removes its pending entries.
  void remove_consumer(collection& stream, std::string_view consumer) const;

  /// Returns the positions for pending_at(), of the whole group or of one consumer. Both bounds are included.
  [[nodiscard]] rank_range pending(const collection& stream, std::optional<std::string_view> consumer = {},
                                   stream_id first = {}, stream_id last = stream_id::highest()) const;
  [[nodiscard]] pending_entry pending_at(const collection& stream, std::size_t rank) const;
  [[nodiscard]] std::optional<pending_entry> find_pending(const collection& stream, stream_id id) const;
  void put_pending(collection& stream, const pending_entry& entry) const;
  bool remove_pending(collection& stream, stream_id id) const;

 private:
  [[nodiscard]] std::string key(char tag) const { return tag + encoded_name_; }
  [[nodiscard]] std::string key(char tag, std::string_view consumer) const;

  std::string encoded_name_;
};

}  // namespace bulwark::kv
